#!/bin/bash
# The migrate and reverse hook.
# shellcheck source=/dev/null
case ${VM_PHASE:-} in
    precopy | final) . "${0%/*}/$VM_PHASE.sh" ;;
    *)
        echo 'The postgresql recipe copies data only with the cutover strategy.' >&2
        exit 1
        ;;
esac
