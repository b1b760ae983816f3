#!/bin/sh
# "./dev package" warns if Debian has a newer OpenSSL than the one that it links.
set -u
command -v dpkg >/dev/null || { echo 'skipped: no dpkg'; exit 77; }
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
printf '#!/bin/sh\n' >"$dir/apt-get"
printf '#!/bin/sh\nprintf 3.0.9-1\n' >"$dir/dpkg-query"
# shellcheck disable=SC2016
printf '#!/bin/sh\necho "  Candidate: $CANDIDATE"\n' >"$dir/apt-cache"
chmod +x "$dir"/*
PATH=$dir:$PATH
distribution() { echo debian; }
say() { echo "$@"; }
# shellcheck disable=SC1091
. "$(dirname "$0")/../../../packaging/builds.sh"

export CANDIDATE=3.0.17-1~deb12u2
warn_of_old_openssl | grep -q 'OpenSSL 3.0.9-1 is linked statically, but Debian has 3.0.17' || { echo 'no warning'; exit 1; }
for CANDIDATE in 3.0.9-1 3.0.8-1; do
    [ -z "$(warn_of_old_openssl)" ] || { echo "a warning of $CANDIDATE"; exit 1; }
done
