namespace Gossip.Formats.Units;

/// <summary>
/// <c>RequiresMountsFor=</c>, and dependencies on mount units. Without its disk, a unit would write to the directory underneath.
/// </summary>
static class RequiredMounts
{
    /// <summary>
    /// Waits for each required mount point, and for those of the machine's configuration above a required path. In a pod every top-level
    /// directory is a mount, so there only the device tells.
    /// </summary>
    public const string Script = """
        mounted() {
          u_y=${1%/*}
          [ -d "$1" ] || return 1
          [ "$(stat -Lc %d "$1")" != "$(stat -Lc %d "${u_y:-/etc}")" ] || { [ -n "$u_y" ] && mountpoint -q "$1"; }
        }
        points() {
          awk '$1 !~ /^#/ && $2 ~ /^\/./ && $4 !~ /bind/ { sub(/\/$/, "", $2); print $2 }' /etc/fstab
          sed -n 's/^Where=//p' /etc/systemd/system/*.mount
        } 2>/dev/null
        for u_x in $(points); do
          for u_y in $u_MountsFor; do case $u_y/ in /etc/*) ;; "$u_x"/*) u_Mounts="$u_Mounts $u_x" ;; esac; done
        done
        u_left=90
        for u_x in $u_Mounts; do
          mounted "$u_x" || say "waits until $u_x is mounted"
          until mounted "$u_x"; do [ $((u_left -= 1)) -gt 0 ] || die 226 "$u_x is not mounted"; sleep 1; done
        done

        """;

    /// <param name="parts">A service, and its timer if it has one.</param>
    /// <returns>The paths.</returns>
    public static string[] ApplyTo(UnitPod pod, IReadOnlyList<Unit> parts)
    {
        List<string> paths = [], points = [];
        foreach (var unit in parts)
        {
            foreach (var (entry, word) in unit.Words(unit.Entries.Where(entry => entry.Key == "RequiresMountsFor")))
                Add(paths, unit, entry, word);
            var dependencies = unit.Entries.Where(entry => entry.Key is "Requires" or "Requisite" or "BindsTo" or "BindTo");
            foreach (var (entry, word) in unit.Words(dependencies, hasEscapes: false))
                if (UnitName.Parse(word) is { Type: "mount", Prefix: not "-" } mount)
                    Add(points, unit, entry, $"/{UnitWords.UnescapeName(mount.Prefix)}");
        }
        pod.Set("MountsFor", Setting(paths));
        pod.Set("Mounts", Setting(points));
        pod.NeedsMounts = Setting([.. paths, .. points]) is not null;
        return [.. paths, .. points];
    }

    static void Add(List<string> paths, Unit unit, UnitEntry entry, string word)
    {
        if (ServiceFiles.Normal(word) is not { } path || path.Any(char.IsWhiteSpace))
            unit.Invalid(entry, word, "an absolute path without spaces");
        // The root is always mounted, and a pod may have a /tmp of its own.
        else if (path is not ("/" or "/tmp" or "/var/tmp")) paths.Add(path);
    }

    static string? Setting(List<string> paths) =>
        paths.Count == 0 ? null : string.Join(' ', paths).Replace("%", "%%", StringComparison.Ordinal);
}
