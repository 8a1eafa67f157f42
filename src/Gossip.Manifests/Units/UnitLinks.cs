using Gossip.Core.Templates;

namespace Gossip.Formats.Units;

/// <param name="Kind">The key in today's spelling, such as <c>MachineOf</c>.</param>
/// <param name="Unit">The service or timer that has the entry.</param>
sealed record UnitLink(string Kind, UnitName Target, Unit Unit, UnitEntry Entry);

/// <summary>A unit's references to other units of the cluster.</summary>
static class UnitLinks
{
    public const string After = "After", Requires = "Requires", BindsTo = "BindsTo", MachineOf = "MachineOf", Replaces = "Replaces";

    /// <summary>Services that units commonly need from their machine. Waiting for them to be applied would never end.</summary>
    static readonly string[] MachineServices =
    [
        "docker", "containerd", "podman", "etcd", "etcd2", "etcd-member", "fleet", "flanneld", "dbus", "network", "networking",
        "NetworkManager", "syslog", "rsyslog", "gossip",
    ];

    /// <param name="parts">A service, and its timer if it has one. References between the two mean nothing more.</param>
    /// <param name="isKnown">Whether a unit is applied, now or earlier.</param>
    public static List<UnitLink> Read(IReadOnlyList<Unit> parts, Func<UnitName, bool> isKnown)
    {
        List<UnitLink> links = [];
        foreach (var unit in parts)
        {
            // Unlike other lists, dependencies cannot be reset.
            foreach (var (entry, word) in unit.Words(unit.Entries.Where(entry => KindOf(entry.Key) is not null), hasEscapes: false))
            {
                var kind = KindOf(entry.Key)!;
                if (UnitName.Parse(word) is not { } target)
                {
                    unit.Invalid(entry, word, $"a unit's name: {UnitName.Rule}");
                    continue;
                }
                if (target.IsTemplate) target = target with { Instance = unit.Name.Instance ?? unit.Name.Prefix };
                var link = new UnitLink(kind, target, unit, entry);
                if (!parts.Any(part => part.Name == target))
                {
                    if (IsOfCluster(link, isKnown(target))) links.Add(link);
                }
                else if (target == unit.Name) unit.Warn(entry, "has no effect on the unit itself");
            }
        }
        if (links.Count > PodRelations.MaxNames) parts[0].Error(null, $"refers to more than {PodRelations.MaxNames} units");
        return links;
    }

    public static void ApplyTo(UnitPod pod, List<UnitLink> links)
    {
        Annotate(After, PodRelations.AfterKey);
        Annotate(Requires, PodRelations.RequiresKey);
        Annotate(BindsTo, PodRelations.BindsToKey);
        Annotate(Replaces, PodRelations.ReplacesKey);

        void Annotate(string kind, string key)
        {
            if (TargetsOf(links, kind) is [_, ..] names) pod.Annotations[key] = string.Join(',', names);
        }
    }

    /// <summary>The names of the targets' objects.</summary>
    public static string[] TargetsOf(IEnumerable<UnitLink> links, params string[] kinds) =>
        [.. links.Where(link => kinds.Contains(link.Kind)).Select(link => link.Target.ObjectName).Distinct().Order(StringComparer.Ordinal)];

    static bool IsOfCluster(UnitLink link, bool isKnown)
    {
        var (kind, target, unit, entry) = link;
        var isPlacement = kind is MachineOf or Replaces;
        if (target.Type is not (UnitName.Service or UnitName.Timer))
        {
            if (isPlacement) unit.Error(entry, $"names {target}, but only services and timers run in the cluster");
            else if (target.Type != "mount" || kind == After) unit.Warn(entry, $"has no effect for {target}, which belongs to the machine");
            return false;
        }
        var isOfMachine = !isPlacement
            && (MachineServices.Contains(target.Prefix) || target.Prefix.StartsWith("systemd-", StringComparison.Ordinal));
        if (isOfMachine && (kind != After || !isKnown))
        {
            unit.Warn(entry, $"has no effect for {target}, which is taken to be the machine's own service");
            return kind == After;
        }
        if (!isKnown)
            unit.Warn(entry, kind is After or Replaces
                ? $"names {target}, which is not applied: it has no effect until that is"
                : $"names {target}, which is not applied: this unit waits for it. If it is the machine's own service, remove it here");
        return true;
    }

    static string? KindOf(string key) => key switch
    {
        After or Requires or BindsTo or MachineOf or Replaces => key,
        "Requisite" => Requires,
        "BindTo" => BindsTo,
        "X-ConditionMachineOf" => MachineOf,
        _ => null,
    };
}
