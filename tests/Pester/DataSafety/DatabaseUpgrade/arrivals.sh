#!/bin/bash
# While the file "writing" exists, starts each NAME.writer in turn, without waiting for earlier clients.
while [[ -e writing ]]; do
    for writer in *.writer; do
        name=${writer%.*}-$EPOCHREALTIME
        if said=$(timeout 120 sh "$writer" "$name" 2>&1); then
            echo "$name" >>acknowledged
        else
            echo "$name $? ${said//$'\n'/ }" >>errors
        fi &
    done
    sleep 0.4
    # A server has few connections to spare for a burst.
    while (($(jobs -rp | wc -l) > 40)); do sleep 0.1; done
done
wait
