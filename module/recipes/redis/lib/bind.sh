# shellcheck shell=bash disable=SC2154
# Judges the release's `bind`. A guest's server listens either on loopback, which only the node's programs and the other version
# reach, or on an address that stands for all of the node's. Needs options.sh.

is_wildcard() { [[ " $1 " =~ [[:space:]][\"\']?-?(\*|0\.0\.0\.0)[\"\']?[[:space:]] ]]; }

binds_everywhere() { is_wildcard "${configured[bind]:-*}"; }

binds_loopback() { [[ ${configured[bind]:-} =~ ^(-?(127\.[0-9.]+|::1|localhost)[[:space:]]*)+$ ]]; }

has_password() { [[ $requirepass${password[own]} || "${declared_users[default]:-nopass} " != *'nopass '* ]]; }

# Earlier recipes opened a server with the distributions' unchanged lines and a password to other hosts, and scripts rely on that.
has_stock_bind() {
    [[ ${configured[bind]:-} == '127.0.0.1 -::1' && ${configured[protected-mode]:-} == yes && ${REDIS_BIND:-} != exact ]] &&
        has_password
}

stock_bind_warning="With a password, 'bind 127.0.0.1 -::1' admits other hosts. State 'bind *', or 'bind 127.0.0.1' to bar them."

is_local() { [[ ${VM_LOOPBACK_CLIENTS:-} ]] && binds_loopback && ! has_stock_bind; }

# Prints the directives that decide who can connect.
print_bind() {
    if is_local; then
        if [[ ${configured[bind]} == *::1* ]]; then echo 'bind 127.0.0.1 -::1'; else echo 'bind 127.0.0.1'; fi
        # The other version does not connect from a loopback address.
        [[ "${declared_users[default]} " != *' nopass '* ]] || echo 'protected-mode no'
    elif [[ ${REDIS_BIND:-} == exact && ${configured[bind]:-::} != *::* ]]; then
        echo 'bind *'
    else
        echo 'bind * -::*'
    fi
}

# check_bind DEFAULT_USER_RULES
check_bind() {
    [[ ${REDIS_BIND:-auto} =~ ^(auto|exact)$ ]] || fail "REDIS_BIND is '$REDIS_BIND'. Set it to auto or exact."
    if binds_everywhere || is_local; then return; fi
    unquote "${configured[protected-mode]:-yes}"
    # Protected mode admits only the guest's own programs.
    if binds_loopback && [[ ${unquoted,,} == yes && "$1 " == *' nopass '* ]]; then return; fi
    has_stock_bind ||
        fail "'bind ${configured[bind]}' cannot be kept: a guest's port is open at every address of its node, also to other" \
            "hosts. Set REDIS_PASSWORD or restrict the port in the host's firewall, and then replace the line with 'bind *'." \
            "For local clients only, use 'bind 127.0.0.1' and -LoopbackClients."
    echo "$stock_bind_warning" >&2
}

# Refuses an upgrade that changes who can connect without asking for it. Needs cutover.sh.
compare_bind() {
    local old
    read_setting "$source" bind && old=$setting
    read_setting "$target" bind
    if is_wildcard "${old:-*}"; then
        ! is_wildcard "${setting:-*}" || return 0
        # Earlier recipes ignored the line.
        [[ $target == other || ${REDIS_BIND:-} == exact ]] ||
            fail "With 'bind $setting', other hosts would no longer reach ${label[$target]}. State 'bind *', or set" \
                "REDIS_BIND to exact if you want that."
        warn "Other hosts can no longer connect, because ${label[$target]} has 'bind $setting'."
    elif is_wildcard "${setting:-*}"; then
        [[ $target == other ]] || is_wildcard "${configured[bind]:-}" ||
            fail "Only local clients reach ${label[$source]}, but other hosts would reach ${label[$target]}. State" \
                "'bind 127.0.0.1' or 'bind *' in its configuration."
        warn "Other hosts can now connect, because ${label[$target]} has 'bind $setting'."
    fi
}
