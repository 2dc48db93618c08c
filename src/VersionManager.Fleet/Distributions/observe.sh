# shellcheck shell=sh disable=SC2154
# Prints the lines that DistributionFacts reads. The arguments are the folders of the server's extensions.
apt() {
    program=apt-$1
    shift
    "$program" -o "Dir::State::lists=$work/lists" -o "Dir::State::status=/dev/null" -o "Dir::Cache=$work" \
        -o Dir::Etc::sourcelist=/dev/null -o "Dir::Etc::sourceparts=$work/sources" -o Acquire::Languages=none "$@"
}
echo "present $present"
echo "free $(df --output=avail --block-size=1M "$work" | tail -n 1 | tr -d ' ')"
# One at a time, so that a vendor without packages for the suite does not fail the others.
for file in "$work"/sources/*; do
    [ -f "$file" ] || continue
    if apt get -qq --error-on=any -o "Dir::Etc::sourcelist=$file" -o Dir::Etc::sourceparts=/dev/null \
        -o APT::Get::List-Cleanup=0 -o APT::Update::Post-Invoke::= -o Dir::Cache::pkgcache= update >"$work/log" 2>&1; then
        echo "source ${file##*/}"
    else
        echo "unreachable ${file##*/} $(grep -m 1 '^E: ' "$work/log")"
        rm "$file"
    fi
done
apt cache pkgnames | tee "$work/names" | sed 's/^/available /'
grep -Ex '(mariadb|redis|valkey|etcd)-server|postgresql-[0-9]+' "$work/names" | while read -r name; do
    apt cache show --no-all-versions "$name" | sed -n "s/^Version:/version $name/p"
done
apt cache depends postgresql 2>/dev/null | sed -n 's/^ *Depends: /default /p'
dpkg-query --show --showformat '${db:Status-Status} ${Package}\n' | grep '^installed '
[ $# -gt 0 ] || exit 0
find "$@" -maxdepth 1 -regextype egrep -regex '.*\.(so|control|stop|syn|ths|rules)' -xtype f 2>/dev/null | while read -r file; do
    # A link may be one of Debian's alternatives.
    if owner=$(dpkg-query --search "$file" 2>/dev/null || dpkg-query --search "$(realpath "$file")" 2>/dev/null); then
        echo "owner ${owner%%[:,]*}"
    else
        echo "unowned $file"
    fi
done
