# shellcheck shell=sh disable=SC2154
# Copies files of the node into the tree $root. The server's account may be able to write them, so root neither follows their
# links nor lets the loader open them.
as_nobody() { setpriv --reuid=65534 --regid=65534 --clear-groups --no-new-privs "$@"; }

# Reads the folder $1 with the rights of the account $2. With another real id, that account cannot trace the reader.
copy_folder() {
    id -u "$2" >/dev/null 2>&1 || set -- "$1" nobody
    mkdir -p "$root$1"
    # A copy runs no query that is worth compiling, so it does without LLVM.
    setpriv --ruid=65534 --euid="$(id -u "$2")" --regid="$(id -g "$2")" --groups="$(id -G "$2" | tr ' ' ,)" \
        tar -C "$1" --dereference --ignore-failed-read --exclude='llvmjit*' --exclude=bitcode -c . |
        tar -C "$root$1" --skip-old-files --no-same-permissions -x
}

# Adds the node's libraries that the programs in these folders of the tree need, unless the tree has them.
copy_libraries() {
    tree=$(realpath "$root")
    # The paths are relative, because only root can enter the folder above the tree.
    (cd "$root" && find "$@" -type f \( -perm -100 -o -name '*.so' \) -print0 | as_nobody xargs -0r ldd 2>/dev/null) |
        sed -n 's|.* => \(/usr\)\?\(/lib/[^ ]*\) .*|/usr\2|p' | sort -u | while read -r library; do
        if [ -e "$root$library" ] || [ -L "$root$library" ]; then continue; fi
        # A program chooses its libraries' paths, which can lead out of the tree.
        case $(realpath -m "$root$library") in "$tree"/usr/*) ;; *) continue ;; esac
        if as_nobody cat "$library" >"$work/library"; then install -D -m 644 "$work/library" "$root$library"; fi
    done
}
