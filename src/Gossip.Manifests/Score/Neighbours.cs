using System.Text.Json.Nodes;

namespace Gossip.Formats.Score;

/// <summary>The params that one workload gives an instance.</summary>
/// <param name="Params">Null if they are not stored.</param>
/// <param name="At">Null if the workload is not in the input.</param>
sealed record GivenParams(string Workload, JsonObject? Params, Field? At = null);

/// <summary>The workloads of a namespace: those of the input, and those that were applied before.</summary>
sealed class Neighbours(IReadOnlyList<Workload> input, WorkloadRecord[] applied)
{
    readonly Dictionary<string, Workload> byName = input.ToDictionary(workload => workload.Name);

    readonly ILookup<string, (Workload Workload, Resource Resource)> byUid =
        input.SelectMany(workload => workload.Resources, (workload, resource) => (workload, resource)).ToLookup(each => each.resource.Uid);

    /// <summary>The applied workloads that this input does not replace.</summary>
    public IEnumerable<WorkloadRecord> Others => applied.Where(record => !byName.ContainsKey(record.Name));

    /// <summary>Where the input's workloads declare an instance.</summary>
    public IEnumerable<(Workload Workload, Resource Resource)> Declarations(string uid) => byUid[uid];

    /// <summary>Null if there is no such workload.</summary>
    public Dictionary<string, long>? PortsOf(string workload) =>
        byName.GetValueOrDefault(workload)?.Ports
            ?? applied.FirstOrDefault(record => record.Name == workload)?.Ports.GetValueOrDefault(workload);

    /// <summary>The ports that a deleted workload had, so that those which use it can still be applied and deleted.</summary>
    public Dictionary<string, long>? FormerPortsOf(string workload) =>
        applied.Select(record => record.Ports.GetValueOrDefault(workload)).FirstOrDefault(ports => ports is not null);

    /// <summary>The params that an instance gets, whichever of its users is applied. Null after an error.</summary>
    /// <param name="user">The workload that asks for it now.</param>
    /// <param name="given">By the input.</param>
    public GivenParams? ChooseParams(Resource resource, string user, List<GivenParams> given)
    {
        var recorded = (from record in applied
                        from instance in record.Instances
                        where instance.Uid == resource.Uid
                        select (record.Name, instance)).ToArray();
        var others = recorded.Where(each => !byName.ContainsKey(each.Name)).ToArray();
        GivenParams[] all =
            [.. given, .. others.Where(each => each.instance.Gives).Select(each => new GivenParams(each.Name, each.instance.Params))];
        GivenParams[] known = [.. all.Where(each => each.Params is not null)];
        if (known.FirstOrDefault(each => !JsonNode.DeepEquals(each.Params, known[0].Params)) is { } different)
        {
            var (here, there) = different.At is null ? (known[0], different) : (different, known[0]);
            (here.At ?? resource.Field).Error(Conflict(resource, there.Workload));
            return null;
        }
        if (known.Length > 0) return known.FirstOrDefault(each => recorded.Any(old => old.instance.Source == each.Workload)) ?? known[0];
        // The instance keeps its params when the workload that gave them has left.
        var users = others.Select(each => each.Name).Concat(byUid[resource.Uid].Select(each => each.Workload.Name)).Append(user)
            .ToHashSet();
        var chosen = all.FirstOrDefault()
            ?? recorded.Where(each => !users.Contains(each.instance.Source))
                .Select(each => new GivenParams(each.instance.Source, each.instance.Params))
                .FirstOrDefault()
            ?? new GivenParams(recorded.Select(each => each.instance.Source).FirstOrDefault(user), []);
        if (chosen.Params is not null) return chosen;
        resource.Field.Error($"has its params from the workload {chosen.Workload}, and they are not stored: repeat them here");
        return null;
    }

    public static string Conflict(Resource resource, string workload) =>
        $"differ from those that the workload {workload} gives the {resource.Type} '{resource.Id}': "
        + "give params in one place only, or apply the same ones to both at once";
}
