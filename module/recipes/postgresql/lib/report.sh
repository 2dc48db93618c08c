# shellcheck shell=bash
# Progress and errors. Operators see a hook's last line, but the cause is the first error of a pipeline, so it is repeated.
activity=
errors=/tmp/postgresql-hook.$$

# progress FRACTION MESSAGE [LAG_BYTES]
progress() {
    activity=$2
    local text=${2//\\/\\\\}
    text=${text//\"/\\\"}
    echo "{\"progress\":$1,\"message\":\"${text//[[:cntrl:]]/ }\"${3:+,\"lagBytes\":$3}}"
}

report_failure() {
    local status=${1:-$?} statement cause
    if ((status != 0)); then
        cat "$errors"
        # The start of a statement names its object. The rest may hold a secret.
        statement=$(sed -nE "/STATEMENT: /{s/.*STATEMENT: +//; s/ *[('].*//; p; q}" "$errors")
        cause=$(sed -E '/^psql:[^ ]* (WARNING|NOTICE): /d; s/^psql:.*(ERROR|FATAL|error): +//; q' "$errors")
        echo "${activity:+$activity: }$cause${statement:+ (in: $statement)}"
    fi
    rm -f "$errors"
}

exec 2>"$errors"
trap report_failure EXIT
