#!/bin/sh -e
# Places orders with curl and reads each back, until a file exists. One order in a hundred is for books. Nothing is retried.
# Each request appends a line to the log: the response, status, version, method and URL, separated by tabs.
# usage: customer.sh ADDRESS LOG STOP-FILE MILLISECONDS-PER-REQUEST
request() {
    printf 'next\nnoproxy = *\nmax-time = 60\nurl = http://%s:8080/orders/%s\n' "$1" "$2"
    printf '%s\n' 'write-out = "\t%{http_code}\t%header{vm-version}\t%{method}\t%{url}\n"'
}

number=0
until [ -e "$3" ]; do
    for order in $(seq $((number + 1)) $((number + 25))); do
        category=tools
        if [ $((order % 100)) = 0 ]; then category=books; fi
        request "$1" "$order"
        printf 'request = PUT\njson = {"net":%s,"category":"%s"}\n' $((1000 + order * 37 % 9000)) $category
        request "$1" "$order"
    done | tail -n +2 | curl --silent --no-buffer --rate $((60000 / $4))/m --config - >>"$2" || echo "curl failed: $?" >&2
    number=$((number + 25))
done
