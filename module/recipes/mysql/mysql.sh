# shellcheck shell=bash
# Runs a command of the recipe's program. The other scripts source this file.
program=${BASH_SOURCE[0]%/*}/bin/$HOSTTYPE/vmrecipe
if [[ ! -x $program ]]; then
    echo "The release has no recipe program for $HOSTTYPE. Make it again with a module that supports this node." >&2
    exit 1
fi
shopt -s execfail
# shellcheck disable=SC2093
exec "$program" mysql "$@"
echo "The recipe's program needs glibc and OpenSSL. Use an image that has them, such as one based on Debian." >&2
exit 1
