#!/bin/bash
# Starts the server with the recipe's defaults, the release's configuration, and the settings that a guest requires.
cd "${0%/*}" && recipe=$PWD || exit
. "$recipe/lib/options.sh"

(($# == 0)) || fail "start.sh takes no arguments. Put the server's options into redis.conf."
[[ $user != default ]] || requirepass=${password[own]}
# Creating the hooks' user must not leave a server open that looks password-protected.
[[ $requirepass || ${declared_users[default]:-} ]] || requirepass=${password[own]}

# declare_user NAME PASSWORD: adds a user with all permissions, unless the configuration declares that user.
declare_user() {
    local credential=nopass
    [[ ! $2 ]] || credential=\#$(printf %s "$2" | sha256sum)
    : "${declared_users[$1]:="$1 on ${credential%% *} ~* &* +@all"}"
}

# Declared users replace saved users of the same name.
print_users() {
    local name rules
    # Unlike redis.conf, an ACL file has no quoting.
    printf 'user %s\n' "${declared_users[@]}" | sed -E "s/\s+/ /g; s/ ([>~&]?)([\"'])([^ ]*)\2/ \1\3/g"
    [[ -e $acl_file ]] || return 0
    while read -r _ name rules; do
        [[ ! $name || ${declared_users[$name]:-} ]] || echo "user $name $rules"
    done <"$acl_file"
}

print_config() {
    local loopback='^(-?(127\.[0-9.]+|::1|localhost)[[:space:]]*)+$'
    printf '%s\n' 'appendonly yes' 'appendfsync always'
    [[ ${configured[save]:-} || ${configured[appendonly]:-yes} != yes ]] || echo 'save ""'
    # A server that was meant for localhost must not become public without a password.
    [[ ${configured[bind]:-} =~ $loopback ]] || echo 'protected-mode no'
    # The server opens some of these paths as soon as it reads them, so overriding them is not enough.
    printf '%s\n' "${directives[@]}" | sed -E '/^(dir|logfile|pidfile|unixsocket|daemonize|supervised|requirepass) /Id'
    printf '%s\n' 'bind * -::*' "port ${port[own]}"
    quote "$data" && echo "dir $quoted"
    quote "$acl_file" && echo "aclfile $quoted"
}

[[ ! $requirepass || "${declared_users[default]:-} " != *' nopass '* ]] ||
    fail "A password is set, but 'user default' has 'nopass' in the configuration. Remove one of them."
server=$(find_program server)
declare_user default "$requirepass"
declare_user "$user" "${password[own]}"
users=$(print_users)
if [[ ! -e $acl_file || $users != "$(<"$acl_file")" ]]; then
    echo "$users" >"$acl_file.new"
    sync "$acl_file.new"
    mv "$acl_file.new" "$acl_file"
fi
config=$(print_config)
exec "$server" - <<<"$config"
