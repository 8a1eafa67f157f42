namespace Gossip.Formats.Units;

/// <summary>
/// The shell script that runs a unit's commands in its container, in systemd's order. It is the same for every unit, and travels in the
/// pod, so it runs on any node. A unit is only its arguments: <c>Key=value</c> for a setting, and for a command <c>Phase=prefixes</c>,
/// the words, and <c>;</c>. Restarts are the node's job.
/// </summary>
static class UnitRunner
{
    public const string ScriptVariable = "GOSSIP_UNIT_RUNNER", PlannerVariable = "GOSSIP_UNIT_PLANNER";

    /// <summary>In the container's working directory while the unit counts as started.</summary>
    public const string StartedFile = "started";

    public const int TimedOut = 124, Skipped = 250;

    public const string Script = Setup + Processes + Lifecycle;

    // Its own variables start with u_, and are not exported. Commands get the PATH that the container was given.
    const string Setup = """
        u_planner=$GOSSIP_UNIT_PLANNER u_path=$PATH u_unit=$0
        unset GOSSIP_UNIT_RUNNER GOSSIP_UNIT_PLANNER
        PATH=/usr/sbin:/usr/bin:/sbin:/bin:$PATH
        say() { printf '%s: %s\n' "$u_unit" "$1" >&2; }
        die() { say "$2"; exit "$1"; }
        lookup() { getent "$1" "$2" 2>/dev/null || awk -F: -v key="$2" '$1 == key || $3 == key' "/etc/$1"; }
        gid() { case $1 in *[!0-9]*) lookup group "$1" | cut -d: -f3 | grep . || die 216 "no group $1 here" ;; *) echo "$1" ;; esac; }
        rm -f started timed-out
        u_plan=$(awk "$u_planner" settings 0 "$u_path" "$@") || die 1 "${u_plan:-awk failed}"
        eval "$u_plan"
        if [ -n "$u_User$u_Group$u_SupplementaryGroups" ]; then
          u_entry=$(lookup passwd "${u_User:=$(id -u)}")
          case $u_entry:$u_User in :*[!0-9]*) die 217 "no user $u_User here" ;; :*) u_entry=$u_User:x:$u_User:$u_User::/:/bin/sh ;; esac
          IFS=: read -r USER u_x u_uid u_gid u_x HOME SHELL <<END
        $u_entry
        END
          export USER HOME SHELL LOGNAME="$USER"
          u_gid=$(gid "${u_Group:-$u_gid}") || exit
          u_groups=$u_gid
          for u_x in $(id -G "$USER" 2>/dev/null | cut -s -d ' ' -f 2-) $u_SupplementaryGroups; do
            u_groups=$u_groups,$(gid "$u_x") || exit
          done
          if [ "$u_uid:$u_gid$u_SupplementaryGroups" != "$(id -u):$(id -g)" ]; then
            [ "$(id -u)" = 0 ] || die 217 "cannot run as $USER, because the node does not run as root"
            u_setpriv="setpriv --reuid $u_uid --regid $u_gid --groups $u_groups"
            [ -z "$u_Capabilities" ] || u_setpriv="$u_setpriv --inh-caps $u_Capabilities --ambient-caps $u_Capabilities"
          fi
        fi
        for u_x in $u_Directories; do mkdir -p "$u_x" && chown "${u_uid:-$(id -u)}:${u_gid:-$(id -g)}" "$u_x" || exit 238; done
        [ -z "$u_UMask" ] || umask "$u_UMask"
        [ -z "$u_Files" ] || { ulimit -n "${u_Files#*:}" && ulimit -S -n "${u_Files%:*}"; } || ulimit -n "$(ulimit -H -n)"
        env --default-signal true 2>/dev/null && u_signals='env --default-signal'

        """;

    // Each command leads a session, so that its children can be signalled. A shell starts background jobs with SIGINT ignored, which env
    // undoes. The unit's variables are set after privileges are dropped.
    const string Processes = """
        redirect() {
          case $2 in
            null) eval "exec $1>/dev/null" ;;
            file:*) eval "exec $1<>\"\${2#*:}\"" ;;
            append:*) eval "exec $1>>\"\${2#*:}\"" ;;
            truncate:*) eval "exec $1>\"\${2#*:}\"" ;;
            inherit) exec 2>&1 ;;
          esac
        }
        spawn() {
          u_plan=$(eval "awk \"\$u_planner\" $1 $2 \"\$u_path\" $u_words") || { say "$u_plan"; u_code=1; return 2; }
          [ -n "$u_plan" ] || return 1
          eval "$u_plan"
          case $u_prefixes in *!!*) u_drop=$u_setpriv ;; *[+!]*) u_drop= ;; *) u_drop=$u_setpriv ;; esac
          (
            [ "$u_StandardOutput" = inherit ] || redirect 1 "$u_StandardOutput"
            [ -z "$u_StandardOutput$u_StandardError" ] || redirect 2 "${u_StandardError:-inherit}"
            export GOSSIP_UNIT_COMMAND="$u_script"
            exec setsid $u_signals ${u_Nice:+nice -n $u_Nice} $u_drop /bin/sh -c 'eval "$GOSSIP_UNIT_COMMAND"' "$u_unit"
          ) &
          u_child=$!
        }
        signal() { kill "-$1" "-$2" || kill "-$1" "$2"; } 2>/dev/null
        disarm() { [ -z "$u_timer" ] || { kill -9 "$u_timer"; kill -9 "-$u_timer"; }; u_timer=; } 2>/dev/null
        await() {
          disarm; rm -f timed-out
          if [ "${2:-0}" != 0 ]; then
            setsid /bin/sh -c 'sleep $2; : >timed-out; kill -$3 -$1; [ $4 = 0 ] || { sleep $4; kill -9 -$1; }' \
              timer "$1" "$2" "$3" "$u_TimeoutStopSec" 2>/dev/null &
            u_timer=$!
          fi
          while wait "$1"; u_code=$?; kill -0 "$1"; do :; done 2>/dev/null
          [ -z "$4" ] || while [ ! -e timed-out ] && kill -0 "-$1" 2>/dev/null; do sleep 0.1; done
          disarm
          [ ! -e timed-out ] || u_code=124
        }
        clean() { case " $u_Success " in *" $u_code "*) ;; *) return 1 ;; esac; }
        run() {
          u_number=0
          while :; do
            spawn "$1" $((u_number += 1))
            case $? in 1) u_code=0; return 0 ;; 2) return 1 ;; esac
            await "$u_child" "$2" "$u_KillSignal"; u_child=
            [ -e timed-out ] && say "$1 timed out after $2 s" && return 1
            [ "$1" = ExecStart ] && clean && u_code=0
            case $u_code$u_prefixes in 0* | *-*) ;; *) say "$1 exited with code $u_code"; return 1 ;; esac
          done
        }
        end() {
          if [ "$u_KillMode" = main ]; then kill "-$u_KillSignal" "$1" 2>/dev/null; u_all=; else signal "$u_KillSignal" "$1"; u_all=yes; fi
          await "$1" "$u_TimeoutStopSec" 9 $u_all
          signal 9 "$1"
        }

        """;

    const string Lifecycle = """
        result() {
          EXIT_CODE=exited EXIT_STATUS=$u_code SERVICE_RESULT=exit-code
          [ "$u_code" -gt 128 ] && [ "$u_code" -le 192 ] && EXIT_CODE=killed EXIT_STATUS=$(kill -l "$u_code") SERVICE_RESULT=signal
          [ "$u_code" = 124 ] && SERVICE_RESULT=timeout
          clean && SERVICE_RESULT=success
          export EXIT_CODE EXIT_STATUS SERVICE_RESULT
          u_result=$u_code
        }
        hold() { while :; do sleep 86400 >/dev/null & u_idle=$!; : >started; wait "$u_idle"; done; }
        stop() {
          trap : TERM
          [ -z "$u_idle" ] || kill "$u_idle"
          [ -z "$u_child" ] || end "$u_child"
          u_child=; rm -f started
          [ -z "$u_started" ] || run ExecStop "$u_TimeoutStopSec"
          u_started=
          [ -z "$u_main" ] || { end "$u_main"; [ -n "$u_result" ] || result; }
          unset MAINPID u_main
          [ -n "$u_result" ] || result
          run ExecStopPost "$u_TimeoutStopSec"
        }
        finish() {
          result; stop; u_code=$u_result
          [ -n "$u_Completion" ] && clean || exit "$u_code"
          [ "$u_Completion" = hold ] || exit 0
          trap 'kill "$u_idle"; exit 0' TERM
          hold
        }
        u_code=0
        trap 'stop; exit "$u_result"' TERM
        run ExecCondition "$u_TimeoutStartSec" || { [ "$u_code" = 255 ] || [ -e timed-out ] || u_code=250; finish; }
        run ExecStartPre "$u_TimeoutStartSec" || finish
        if [ "$u_Type" = oneshot ]; then run ExecStart "$u_TimeoutStartSec" || finish
        else
          spawn ExecStart 1 || finish
          u_main=$u_child u_child= u_lenient=$u_prefixes
          export MAINPID="$u_main"
        fi
        run ExecStartPost "$u_TimeoutStartSec" || finish
        u_started=yes
        if [ -n "$u_main" ]; then
          : >started
          await "$u_main" "$u_RuntimeMaxSec" "$u_KillSignal"
          unset MAINPID
          if [ -e timed-out ]; then say "RuntimeMaxSec is over"; else case $u_lenient in *-*) u_code=0 ;; esac; fi
        fi
        [ -n "$u_RemainAfterExit" ] && clean || finish
        u_main=
        hold
        """;
}
