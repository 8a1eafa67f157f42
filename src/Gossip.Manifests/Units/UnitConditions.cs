using System.Text.RegularExpressions;

namespace Gossip.Formats.Units;

/// <summary>The <c>Condition…=</c> and <c>Assert…=</c> settings, which the runner checks before it does anything else.</summary>
static partial class UnitConditions
{
    /// <summary>Only x86 has the processor flag. Elsewhere the device tree or the firmware's DMI table names the hypervisor.</summary>
    public const string DetectVm = """
        if command -v systemd-detect-virt >/dev/null; then systemd-detect-virt --quiet --vm; else
          grep -qsw hypervisor /proc/cpuinfo || ls /sys/firmware/devicetree/base 2>/dev/null | grep -qE '^hypervisor$|fw-cfg' || {
            ! grep -qsE '[.]metal(-|$)' /sys/class/dmi/id/product_name &&
            grep -qsE -e '^(Amazon EC2|Apple Virtualization|BHYVE|Bochs|Google Compute Engine|Hyper-V|innotek|KubeVirt|KVM)' \
              -e '^(OpenStack|Parallels|QEMU|VirtualBox|VM[Ww]|Xen)' /sys/class/dmi/id/*_vendor /sys/class/dmi/id/product_[nv]*
          }
        fi
        """;

    /// <summary>The script is part of the pod's template. A unit that never runs this keeps its text, or apply would restart it.</summary>
    const string UnusedDetectVm = "grep -qw hypervisor /proc/cpuinfo";

    /// <summary>Each setting is <c>CheckN=Key=[|][!]value</c>. What it does not know, it leaves to the machine's systemd-analyze.</summary>
    public static string Script(bool checksVirtualization) => $$"""
        is() { case $1 in 0 | n | no | f | false | off) ! "$2" ;; *) "$2" ;; esac; }
        matches() { case $1 in $2) ;; *) return 1 ;; esac; }
        in_container() { [ -e /.dockerenv ] || [ -e /run/.containerenv ] || [ -s /run/systemd/container ]; }
        in_vm() { ! in_container && {{(checksVirtualization ? DetectVm : UnusedDetectVm)}}; }
        in_any() { in_container || in_vm; }
        on_mains() {
          u_y=$(grep -lsx Mains /sys/class/power_supply/*/type) || return 0
          for u_y in $u_y; do grep -qsx '[12]' "${u_y%type}online" && return; done
        }
        holds() {
          case $1=$2 in
            PathExists=*) [ -e "$2" ] ;;
            PathExistsGlob=*) (IFS=; for u_y in $2; do [ -e "$u_y" ] && exit; done) ;;
            PathIsDirectory=*) [ -d "$2" ] ;;
            PathIsSymbolicLink=*) [ -L "$2" ] ;;
            PathIsMountPoint=*) mountpoint -q "$2" ;;
            PathIsReadWrite=*) [ -w "$2" ] ;;
            DirectoryNotEmpty=*) [ -d "$2" ] && [ -n "$(ls -A "$2")" ] ;;
            FileNotEmpty=*) [ -f "$2" ] && [ -s "$2" ] ;;
            FileIsExecutable=*) [ -f "$2" ] && [ -x "$2" ] ;;
            Host=*) matches "$(echo "$HOSTNAME" | tr A-Z a-z)" "$(echo "$2" | tr A-Z a-z)" || grep -qsxF "$2" /etc/machine-id ;;
            KernelCommandLine=*) matches " $(cat /proc/cmdline) " "* $2[ =]*" ;;
            Architecture=*) matches "native $(uname -m | sed 's/x86_64/x86-64/; s/aarch64/arm64/') " "*$2 *" ;;
            Capability=*) setpriv --dump | grep -i '^Capability bounding' | grep -qiw "${2#???_}" ;;
            ACPower=*) is "$2" on_mains ;;
            FirstBoot=*) is "$2" false ;;
            Virtualization=container) in_container ;;
            Virtualization=vm) in_vm ;;
            Virtualization=yes | Virtualization=true | Virtualization=no | Virtualization=false) is "$2" in_any ;;
            *) command -v systemd-analyze >/dev/null || die 251 "cannot check $1=$2 without systemd-analyze"
              systemd-analyze condition "Condition$1=$2" >/dev/null 2>&1 ;;
          esac
        }
        check() {
          u_number=0 u_triggers= u_triggered=
          while eval "u_check=\$u_Check$((u_number += 1))"; [ -n "$u_check" ]; do
            u_x=${u_check%%=*} u_value=${u_check#*=}
            [ "${u_x#"$1"}" != "$u_x" ] || continue
            u_test=${u_value#|}
            if holds "${u_x#"$1"}" "${u_test#!}"; then u_y=${u_test#!}; else u_y=!${u_test#!}; fi
            case $u_value in
              "|$u_y") u_triggered=yes ;;
              '|'*) u_triggers="$u_triggers $u_check" ;;
              "$u_y") ;;
              *) say "$u_check is not met"; return 1 ;;
            esac
          done
          [ -z "$u_triggers" ] || [ -n "$u_triggered" ] || { say "none of these is met:$u_triggers"; return 1; }
        }
        check Condition || { u_code=250; conclude; }
        check Assert || exit 251

        """;

    static readonly string[] OfPaths =
    [
        "PathExists", "PathExistsGlob", "PathIsDirectory", "PathIsSymbolicLink", "PathIsMountPoint", "PathIsReadWrite", "DirectoryNotEmpty",
        "FileNotEmpty", "FileIsExecutable",
    ];

    static readonly string[] OfMachine = ["Host", "KernelCommandLine", "Architecture", "Capability", "ACPower", "FirstBoot"];

    static readonly string[] OfSystemd =
    [
        "Virtualization", "KernelVersion", "Security", "NeedsUpdate", "PathIsEncrypted", "User", "Group", "ControlGroupController",
        "Memory", "CPUs", "CPUFeature", "Environment", "Firmware", "OSRelease", "Credential", "MemoryPressure", "CPUPressure", "IOPressure",
    ];

    static readonly string[] PlainVirtualizations = ["container", "vm", "yes", "no", "true", "false"];

    /// <param name="parts">A service, and its timer if it has one.</param>
    /// <param name="prefix"><c>Condition</c> or <c>Assert</c>. An empty assignment resets all that have it.</param>
    public static List<(Unit Unit, UnitEntry Entry)> Of(IEnumerable<Unit> parts, string prefix) =>
    [
        .. from unit in parts
           let keys = unit.Entries.Select(entry => entry.Key).Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
           from entry in unit.All([.. keys.Distinct()])
           select (unit, entry),
    ];

    public static void ApplyTo(UnitPod pod, IReadOnlyList<Unit> parts)
    {
        var number = 0;
        foreach (var (unit, entry) in Of(parts, "Condition").Concat(Of(parts, "Assert")))
        {
            var kind = entry.Key[(entry.Key[0] == 'C' ? "Condition" : "Assert").Length..];
            var form = Form().Match(entry.Value).Groups;
            if (unit.Expand(entry, form["value"].Value, forRunner: true) is not { } value) continue;
            if (OfPaths.Contains(kind) && value is not ['/', ..])
                unit.Invalid(entry, entry.Value, "an absolute path, after | or ! or both");
            else if (value is "" or ['!' or '|', ..]) unit.Invalid(entry, entry.Value, "a value, after | or ! or both in this order");
            else if (kind is "ACPower" or "FirstBoot")
                value = unit.Value(entry with { Value = value }, UnitValues.Boolean, "yes or no") == true ? "yes" : "no";
            else if (OfSystemd.Contains(kind) && !(kind == "Virtualization" && PlainVirtualizations.Contains(value)))
                unit.Warn(entry, "is checked by systemd-analyze, so the unit fails on a machine without it");
            else if (!OfPaths.Concat(OfMachine).Concat(OfSystemd).Contains(kind))
                unit.Error(entry, "is not a condition that systemd knows");
            // An isolated pod has few capabilities, so the unit would be skipped where systemd would start it.
            if (kind == "Capability" && form["not"].Length == 0 && value.StartsWith("CAP_", StringComparison.OrdinalIgnoreCase))
                pod.AddCapability(value["CAP_".Length..].ToUpperInvariant());
            pod.ChecksVirtualization |= kind == "Virtualization" && value != "container";
            pod.Set($"Check{++number}", $"{entry.Key}={form["or"].Value}{form["not"].Value}{value}");
        }
        pod.HasChecks = number > 0;
    }

    [GeneratedRegex(@"\A(?<or>\|?)\s*(?<not>!?)\s*(?<value>.*)\z", RegexOptions.Singleline)]
    private static partial Regex Form();
}
