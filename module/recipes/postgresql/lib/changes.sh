# shellcheck shell=bash disable=SC2154
# Detects changes that are not replicated and that no event trigger reports: those of shared objects and template databases.
# Templates are not streamed, because a connection to one makes CREATE DATABASE fail. Needs servers.sh.

# With these arguments, psql writes the files that the assertions below read.
# shellcheck disable=SC2034
survey=(-v "shared_file=$work/shared.now" -v "sessions_file=$work/sessions.now" -f "$recipe/sql/survey.sql")

assert_shared_objects_unchanged() {
    local names
    if [[ $(<"$work/shared.now") == "$(<"$work/shared")" ]]; then return; fi
    names=$(sort "$work/shared" "$work/shared.now" | uniq -u | cut -d '|' -f 2- | sort -u | paste -sd ,)
    fail "Changed during the copy: ${names//,/, }. Switch again."
}

dump_checksum() { client source "$1" pg_dump | sed -E '/^\\(un)?restrict /d' | sha256sum; }

# record_template NAME OID
record_template() {
    dump_checksum "$1" >"$work/$2.checksum"
    echo unknown >"$work/$2.sessions"
}

# assert_template_unchanged NAME OID dumps the template again, unless nobody has connected since the last call.
assert_template_unchanged() {
    local oid count epoch checksum
    while IFS='|' read -r oid count epoch && [[ $oid != "$2" ]]; do :; done <"$work/sessions.now"
    if [[ $oid && "$count $epoch" == "$(<"$work/$2.sessions")" ]]; then return; fi
    checksum=$(dump_checksum "$1")
    [[ $checksum == "$(<"$work/$2.checksum")" ]] || fail "Changed during the copy: template database $1. Switch again."
    if [[ $oid ]]; then echo "$((count + 1)) $epoch" >"$work/$2.sessions"; fi
}

# Call this after a survey.
assert_unchanged() {
    assert_shared_objects_unchanged
    for_each_database "$(<"$work/templates")" assert_template_unchanged
}
