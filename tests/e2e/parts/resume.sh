# Remoting's consumers go on after a restart and after a reset, with exactly their messages. Sourced by run.sh.

costs resume 130 50

resume_build() {
    "$E2E_DIR/clients/build.sh" java4 && "$E2E_DIR/clients/build.sh" java5 &&
        javac -nowarn -proc:none -cp "$E2E_BUILD/clients/java4/lib/*" -d "$E2E_BUILD/resume" "$E2E_DIR/resume/Member.java" &&
        (cd "$E2E_DIR/go" && go build -buildvcs=false -o "$E2E_BUILD/resume/go" ./resume)
}

resume_proof() { "$CHECKOUT/tests/harness/run" "$CROCKET" "$E2E_DIR/resume/proof.py" "$1" "$E2E_BUILD"; }

part_resume() {
    [ "$1" = crocket ] || return 0
    resume_build || die 'the consumers do not build'
    step 'resume: after a restart consumers go on before their heartbeat, and filters hold' resume_proof restart
    step 'resume: a lite pull consumer that ends during a replay skips nothing' resume_proof reset
}
