using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Gossip.Formats.Units;

/// <summary>
/// Which of the machine's files a service can change. An isolated pod writes to memory, while a unit expects to write to its machine, so
/// the usual places are mounted unless the unit asks for protection.
/// </summary>
sealed partial class ServiceFiles(Unit unit, UnitPod pod)
{
    static readonly string[] Homes = ["/home", "/root"], Temporary = ["/tmp", "/var/tmp"], Data = ["/mnt", "/opt", "/run", "/srv", "/var"];

    static readonly string[] ImpliedByIsolation =
    [
        "PrivateDevices", "PrivateIPC", "PrivateMounts", "ProtectClock", "ProtectControlGroups", "ProtectHostname", "ProtectKernelLogs",
        "ProtectKernelModules", "ProtectKernelTunables",
    ];

    static readonly (string Kind, string Parent)[] Managed =
        [("State", "/var/lib"), ("Cache", "/var/cache"), ("Logs", "/var/log"), ("Runtime", "/run")];

    public void Apply()
    {
        var system = unit.Choice("ProtectSystem", "no", "yes", "full", "strict");
        var home = unit.Choice("ProtectHome", "no", "yes", "read-only", "tmpfs");
        var hasPrivateTmp = unit.IsTrue("PrivateTmp");
        if (ImpliedByIsolation.Count(unit.IsTrue) > 0 || system != "no" || home != "no" || hasPrivateTmp) pod.RequireIsolation();

        string[] usual = system == "strict" ? [] : [.. Data, .. home == "no" ? Homes : [], .. hasPrivateTmp ? [] : Temporary];
        string[] empty = [.. home is "yes" or "tmpfs" ? Homes : [], .. hasPrivateTmp ? Temporary[1..] : []];
        var wanted = usual.Concat(ManagedDirectories()).Concat(WritablePaths()).Distinct().ToArray();
        // In a plain pod a mount is a link, and one below another would be made in the machine's own directory.
        var shared = wanted.Where(path => !wanted.Any(parent => IsBelow(path, parent)) || empty.Any(parent => IsBelow(path, parent)));
        foreach (var path in shared.Union(empty).Order(StringComparer.Ordinal)) Mount(path, isEmpty: !wanted.Contains(path));
    }

    List<string> ManagedDirectories()
    {
        List<string> all = [];
        foreach (var (kind, parent) in Managed)
        {
            var before = all.Count;
            foreach (var (entry, word) in unit.Words(unit.All($"{kind}Directory")))
            {
                if (RelativePath().IsMatch(word) && IsNormal(word)) all.Add($"{parent}/{word.TrimEnd('/')}");
                else unit.Invalid(entry, word, "a relative path of letters, digits and _ . @ -");
            }
            if (all.Count > before) pod.SetVariable($"{kind.ToUpperInvariant()}_DIRECTORY", string.Join(':', all[before..]));
        }
        pod.Set("Directories", all.Count == 0 ? null : string.Join(' ', all));
        return all;
    }

    IEnumerable<string> WritablePaths()
    {
        foreach (var (entry, word) in unit.Words(unit.All("ReadWritePaths")))
        {
            var path = word.TrimStart('-', '+').TrimEnd('/');
            if (path is ['/', .. var rest] && IsNormal(rest)) yield return path;
            else unit.Invalid(entry, word, "an absolute path below /");
        }
    }

    void Mount(string path, bool isEmpty)
    {
        var name = Data.Concat(Homes).Append("/tmp").Contains(path) ? path[1..] : $"path-{ObjectMeta.HashOf(path)}";
        var mount = new JsonObject { ["name"] = name, ["mountPath"] = path };
        var volume = new JsonObject { ["name"] = name };
        if (isEmpty) volume["emptyDir"] = new JsonObject();
        else
        {
            volume["hostPath"] = new JsonObject { ["path"] = path };
            // Otherwise the pod would keep file systems mounted that the machine has unmounted.
            mount["mountPropagation"] = "HostToContainer";
        }
        UnitPod.Append(pod.Container, "volumeMounts", mount);
        UnitPod.Append(pod.Spec, "volumes", volume);
    }

    static bool IsBelow(string path, string parent) => path.StartsWith($"{parent}/", StringComparison.Ordinal);

    static bool IsNormal(string relative) => relative.TrimEnd('/').Split('/').All(part => part is not ("" or "." or ".."));

    [GeneratedRegex(@"\A[A-Za-z0-9_.@/-]+\z")]
    private static partial Regex RelativePath();
}
