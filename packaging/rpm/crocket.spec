# The package of an installed tree: packaging/release gives its folder as "root", "release_version", "release_revision", "what_stays" and "check_upgrade".
# Nothing is compiled here.
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none
%global _buildhost localhost
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1
%global _binary_payload w6.xzdio
# Only those who compile with the C library need it.
%global __requires_exclude ^/usr/bin/pkg-config$

Name: crocket
Version: %{release_version}
Release: %{release_revision}
Summary: Message broker that speaks the protocol of Apache RocketMQ
License: Apache-2.0
Requires(pre): /usr/sbin/useradd /usr/bin/gzip /usr/bin/sed /usr/bin/grep
Provides: user(crocket) group(crocket)

%description
Name server, broker and tools of Apache RocketMQ in one program written in C.
Clients of RocketMQ connect to it, and it opens the store of the Java broker.

%install
cp -a %{root}/. %{buildroot}

%pre
getent passwd crocket >/dev/null ||
    useradd --system --user-group --home-dir /var/lib/crocket --no-create-home --shell /sbin/nologin crocket
%include %{check_upgrade}

%post
# An error of systemd's leaves no package half installed or removed.
[ ! -d /run/systemd/system ] || systemctl daemon-reload || :

%preun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
    systemctl disable --now crocket.service crocket-namesrv.service crocket-broker.service || :
fi

# After an upgrade what ran runs the new version.
%postun
%include %{what_stays}
[ "$1" != 0 ] || say_what_stays || :
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload || :
    [ "$1" = 0 ] || systemctl try-restart crocket.service crocket-namesrv.service crocket-broker.service ||
        echo 'crocket: a service did not start again, see: systemctl status "crocket*"' >&2
fi

%files
%defattr(-,root,root)
# "crocket admin updateBrokerConfig" writes there. The files may have passwords.
%dir %attr(755,crocket,crocket) /etc/crocket
%attr(640,crocket,crocket) %config(noreplace) /etc/crocket/*.conf
/usr/bin/*
/usr/include/crocket
/usr/lib/systemd/system/*
/usr/lib64/*
%doc /usr/share/doc/crocket
/usr/share/man/man1/*
/usr/share/bash-completion/completions/crocket
/usr/share/fish/vendor_completions.d/crocket.fish
/usr/share/zsh/site-functions/_crocket
