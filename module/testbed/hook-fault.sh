# shellcheck shell=sh
# Wraps a hook for Test-VmCutover. The setting CUTOVER_TEST_FAULT, "ID PHASE FAULT", disturbs one run of a hook in each guest.
# usage: sh -c SCRIPT NAME HOOK [ARGUMENT...]
program=$1
shift
if [ -f "$VM_PATH/$program" ] && [ "${program#/}" = "$program" ]; then program=$VM_PATH/$program; fi
folder=/tmp/cutover-test
mkdir -p $folder
duration=$folder/$VM_PHASE-${VM_DIRECTION:-}
read -r id phase fault <<END
${CUTOVER_TEST_FAULT:-}
END

# In hundredths of a second.
now() { read -r seconds _ </proc/uptime && echo "${seconds%.*}${seconds#*.}"; }

if [ "$phase" = "$VM_PHASE" ] && [ "$fault" != None ] && mkdir "$folder/$id" 2>/dev/null; then
    case $fault in
    Repeated)
        "$program" "$@" || exit
        exec "$program" "$@"
        ;;
    KilledAtEnd) "$program" "$@" ;;
    KilledHalfway)
        read -r half <"$duration" || half=0
        "$program" "$@" &
        sleep "$half"
        ;;
    esac
    # The agent kills what is left of the hook.
    kill -KILL $$
fi

began=$(now)
"$program" "$@" || exit
half=$((($(now) - began) * 5))
printf '%d.%03d\n' $((half / 1000)) $((half % 1000)) >"$duration"
