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

    public const int TimedOut = 124, Skipped = 250, AssertionFailed = 251, StartLimitHit = 252;

    /// <summary>A pod carries the code for these only if it has one.</summary>
    public static readonly string[] LimitSettings = ["StartLimit", "Limits", "Bounding", "Filter", "NoExec"];

    /// <param name="checks">Runs first, and may end the unit with <c>conclude</c>.</param>
    /// <param name="hasLimits">Whether the unit has one of <see cref="LimitSettings"/>.</param>
    public static string Script(string checks, bool hasLimits) =>
        Settings + Processes + Lifecycle + checks + Setup + (hasLimits ? Limits : "") + Start;

    // Its own variables start with u_, and are not exported. Commands get the PATH that the container was given.
    const string Settings = """
        u_planner=$GOSSIP_UNIT_PLANNER u_listen=$GOSSIP_UNIT_LISTENER u_reap=$GOSSIP_UNIT_REAPER u_path=$PATH u_unit=$0
        u_guard=$GOSSIP_UNIT_GUARD
        unset GOSSIP_UNIT_RUNNER GOSSIP_UNIT_PLANNER GOSSIP_UNIT_LISTENER GOSSIP_UNIT_REAPER GOSSIP_UNIT_GUARD NOTIFY_SOCKET
        PATH=/usr/sbin:/usr/bin:/sbin:/bin:$PATH
        say() { printf '%s: %s\n' "$u_unit" "$1" >&2; }
        die() { say "$2"; exit "$1"; }
        lookup() { getent "$1" "$2" 2>/dev/null || awk -F: -v key="$2" '$1 == key || $3 == key' "/etc/$1"; }
        rm -f started timed-out ready extended listening
        u_plan=$(awk "$u_planner" settings 0 "$u_path" "$@") || die 1 "${u_plan:-awk failed}"
        eval "$u_plan"

        """;

    // A dynamic user is one that the machine lacks. Only an isolated pod has a /dev of its own, for which the log socket can be made.
    const string Setup = """
        gid() {
          case $1 in *[!0-9]*) ;; *) echo "$1"; return ;; esac
          { lookup group "$1" | cut -d: -f3; echo "$2"; } | grep -m 1 . || die 216 "no group $1 here"
        }
        if [ -n "$u_User$u_Group$u_SupplementaryGroups" ]; then
          u_entry=$(lookup passwd "${u_User:=$(id -u)}")
          [ -n "$u_entry" ] || [ -z "$u_Dynamic" ] || u_entry=$u_User:x:$u_Dynamic:$u_Dynamic::/:/usr/sbin/nologin
          case $u_entry:$u_User in :*[!0-9]*) die 217 "no user $u_User here" ;; :*) u_entry=$u_User:x:$u_User:$u_User::/:/bin/sh ;; esac
          IFS=: read -r USER u_x u_uid u_gid u_x HOME SHELL <<END
        $u_entry
        END
          export USER HOME SHELL LOGNAME="$USER"
          u_gid=$(gid "${u_Group:-$u_gid}" "$u_Dynamic") || exit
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
        [ -z "$u_NoNewPrivileges" ] || u_setpriv="${u_setpriv:-setpriv} --no-new-privs"
        u_owner=${u_uid:-$(id -u)}:${u_gid:-$(id -g)}
        for u_x in $u_Directories; do
          u_y=${u_x#*:}
          case $u_y in /etc/*) [ -d "$u_y" ] || mkdir -p -m "${u_x%%:*}" "$u_y" || exit 241; continue ;; esac
          mkdir -p "$u_y" && { [ "$(stat -Lc %u:%g "$u_y")" = "$u_owner" ] || chown -R "$u_owner" "$u_y/"; } || exit 238
          chmod "${u_x%%:*}" "$u_y" || exit 238
        done
        ! grep -qs '^gossip /dev tmpfs' /proc/mounts || u_Logs="/dev/log $u_Logs"
        if ! command -v perl >/dev/null; then
          [ "$u_Type" != forking ] || die 203 'Type=forking needs perl on this machine'
          [ "$u_Type" != notify ] || { say 'Type=notify counts as simple, because this machine has no perl'; u_Type=; }
        elif [ "$u_Type" = notify ] || [ -n "$u_Logs" ]; then
          trap '[ -z "$u_listener" ] || { kill "$u_listener"; wait "$u_listener"; }; [ -z "$u_sockets" ] || rm -rf "$u_sockets"' EXIT
          if [ "$u_Type" = notify ]; then
            u_sockets=$(mktemp -d /tmp/gossip-notify.XXXXXX 2>/dev/null || mktemp -d /dev/gossip-notify.XXXXXX) || exit 238
            export NOTIFY_SOCKET="$u_sockets/socket"
          fi
          PERL_BADLANG=0 perl -e "$u_listen" -- "$NOTIFY_SOCKET" $u_Logs >/dev/null &
          u_listener=$!
          until [ -e listening ]; do kill -0 "$u_listener" || exit 238; sleep 0.02; done
          [ -z "$u_sockets" ] || chown "$u_owner" "$u_sockets"
        fi
        [ -z "$u_UMask" ] || umask "$u_UMask"
        [ -z "$u_Files" ] || { ulimit -n "${u_Files#*:}" && ulimit -S -n "${u_Files%:*}"; } || ulimit -n "$(ulimit -H -n)"
        env --default-signal true 2>/dev/null && u_signals='env --default-signal'

        """;

    // As in systemd, a limit that cannot be raised so far becomes the highest possible. Who is not root cannot shrink the bounding set,
    // and is kept from gaining capabilities instead.
    const string Limits = """
        if [ -n "$u_StartLimit" ]; then
          u_x=$(date +%s) u_y=$(tail -n "${u_StartLimit%/*}" starts 2>/dev/null)
          [ "$(echo "$u_y" | awk -v since=$((u_x - ${u_StartLimit#*/})) 'NF && $1 > since' | wc -l)" -lt "${u_StartLimit%/*}" ] ||
            die 252 'has been started too often, and StartLimitBurst= forbids another start'
          printf '%s\n' $u_y "$u_x" >starts
        fi
        lower() { if [ "$2" = unlimited ] || { [ "$1" != unlimited ] && [ "$1" -le "$2" ]; }; then echo "$1"; else echo "$2"; fi; }
        for u_x in $u_Limits; do
          u_y=${u_x#*=} u_max=$(prlimit "--${u_x%=*}" --output HARD --noheadings --raw) || die 205 'Limit settings need prlimit'
          prlimit "--$u_x" true 2>/dev/null || u_x=${u_x%=*}=$(lower "${u_y%:*}" "$u_max"):$(lower "${u_y#*:}" "$u_max")
          u_prlimit="${u_prlimit:-prlimit} --$u_x"
        done
        if [ -n "$u_Bounding" ]; then
          if [ "$(id -u)" = 0 ]; then u_bound="--bounding-set $u_Bounding"; else u_bound=--no-new-privs; fi
          u_setpriv="${u_setpriv:-setpriv} $u_bound"
        fi
        [ -z "$u_guard" ] || u_perl=$(command -v perl) || die 228 'its filter of system calls or NoExecPaths= needs perl on this machine'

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
          if [ -n "$u_reaper" ]; then
            unset MAINPID; kill -0 "$u_reaper" && read -r u_x <ready && [ -n "$u_x" ] && export MAINPID="$u_x"
          fi 2>/dev/null
          u_plan=$(eval "awk \"\$u_planner\" $1 $2 \"\$u_path\" $u_words") || { say "$u_plan"; u_code=1; return 2; }
          [ -n "$u_plan" ] || return 1
          eval "$u_plan"
          case $u_prefixes in
            *+*) u_drop= ;; *!!*) u_drop=$u_setpriv ;; *!*) u_drop=${u_bound:+setpriv $u_bound} ;; *) u_drop=$u_setpriv ;;
          esac
          (
            case $u_StandardInput in file:*) exec <"${u_StandardInput#*:}" ;; esac
            [ "$u_StandardOutput" = inherit ] || redirect 1 "$u_StandardOutput"
            [ -z "$u_StandardOutput$u_StandardError" ] || redirect 2 "${u_StandardError:-inherit}"
            export GOSSIP_UNIT_COMMAND="$u_script"
            case $1:$u_Type in
              ExecStart:forking) set -- env PERL_BADLANG=0 perl -e "$u_reap" -- \
                "$u_PIDFile" "$u_GuessMainPID" "$u_prefixes" "$u_KillSignal" "$u_KillMode" "$u_TimeoutStopSec" ;;
              *) set -- ;;
            esac
            set -- "$@" ${u_Cpus:+taskset -c $u_Cpus} $u_prlimit $u_drop /bin/sh -c 'eval "$GOSSIP_UNIT_COMMAND"' "$u_unit"
            case $u_perl:$u_prefixes in
              :* | *:*+*) ;;
              *) set -- "$@" /usr/bin/env PERL_BADLANG=0 "$u_perl" -e "$u_guard" -- "$u_Filter" "$u_NoExec" "$u_Runnable" ;;
            esac
            exec setsid $u_signals ${u_Nice:+nice -n $u_Nice} "$@"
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
          [ "$1" != "$u_reaper" ] || { kill "$1" 2>/dev/null; await "$1"; return; }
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
          conclude
        }
        conclude() {
          [ -n "$u_Completion" ] && clean || exit "$u_code"
          [ "$u_Completion" = hold ] || exit 0
          trap 'kill "$u_idle"; exit 0' TERM
          hold
        }
        until_ready() {
          u_left=$(awk -v seconds="$u_TimeoutStartSec" 'BEGIN { printf "%d", seconds * 10 + 0.9 }')
          until [ -e ready ]; do
            if ! kill -0 "$u_main" 2>/dev/null; then
              sleep 0.2; [ ! -e ready ] || break
              wait "$u_main"; u_code=$?; u_main=
              say "exited with code $u_code before it was ready"; ! clean || u_code=1
              return 1
            fi
            if [ -e extended ] && mv extended extension; then
              read -r u_x <extension; [ "$u_left" -le 0 ] || [ "$u_left" -gt "$u_x" ] || u_left=$u_x
            fi
            [ $((u_left -= 1)) != 0 ] || { say "not ready after $u_TimeoutStartSec s"; u_code=124; return 1; }
            sleep 0.1
          done
        }

        """;

    const string Start = """
        u_code=0
        trap 'stop; exit "$u_result"' TERM
        run ExecCondition "$u_TimeoutStartSec" || { [ "$u_code" = 255 ] || [ -e timed-out ] || u_code=250; finish; }
        run ExecStartPre "$u_TimeoutStartSec" || finish
        if [ "$u_Type" = oneshot ]; then run ExecStart "$u_TimeoutStartSec" || finish
        else
          rm -f ready
          spawn ExecStart 1 || finish
          u_main=$u_child u_child= u_lenient=$u_prefixes
          if [ "$u_Type" = forking ]; then u_reaper=$u_main; else export MAINPID="$u_main"; fi
          [ -z "$u_Type" ] || until_ready || finish
        fi
        run ExecStartPost "$u_TimeoutStartSec" || finish
        u_started=yes
        if [ -n "$u_main" ]; then
          : >started
          u_x=${u_reaper:+15}
          await "$u_main" "$u_RuntimeMaxSec" "${u_x:-$u_KillSignal}"
          unset MAINPID
          if [ -e timed-out ]; then say "RuntimeMaxSec is over"; else case $u_lenient in *-*) u_code=0 ;; esac; fi
        fi
        [ -n "$u_RemainAfterExit" ] && clean || finish
        u_main=
        hold
        """;
}
