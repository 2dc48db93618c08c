#!/bin/sh
# sort-order.sh FOLDER az|za: installs the locale "test", which sorts the letters in that order.
set -eu
mkdir -p "$1/test"
cd "$1"
if [ "$2" = az ]; then letters=$(seq 97 122); else letters=$(seq 122 -1 97); fi
{
    printf 'LC_COLLATE\norder_start forward\n'
    for code in $(seq 0 96) $letters $(seq 123 127); do printf '<U%04X>\n' "$code"; done
    printf 'UNDEFINED\norder_end\nEND LC_COLLATE\n'
} >source
# Status 1 only warns of the missing categories.
localedef --quiet --force --inputfile=./source ./new || [ $? = 1 ]
mv new/LC_COLLATE test/
rm -r new source
chmod -R a+rX .
