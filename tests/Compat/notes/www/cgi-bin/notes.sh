#!/bin/sh
# POST ?NAME stores a note; GET lists all notes.
set -eu
printf 'Content-Type: text/plain\r\n\r\n'
if [ "$REQUEST_METHOD" = POST ]; then
    : >"/var/lib/notes/written/${QUERY_STRING##*/}"
    echo 1
else
    ls /var/lib/notes/written
fi
