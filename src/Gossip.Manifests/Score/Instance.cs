using System.Text.Json.Nodes;

namespace Gossip.Formats.Score;

/// <summary>A resource as one workload or instance declares it, and the instance that it got.</summary>
sealed record Use(Resource Resource, Instance Instance);

/// <summary>A component, filled in for one resource.</summary>
sealed class Instance
{
    public required string Uid { get; init; }

    public required string Name { get; init; }

    public required Component Component { get; init; }

    public required Author Author { get; init; }

    public required GivenParams Params { get; init; }

    public required Use[] Needs { get; init; }

    public required JsonObject Outputs { get; init; }

    public required JsonObject[] Objects { get; init; }

    /// <summary>The Services that a consumer waits for, with those of its needs.</summary>
    public required string[] Services { get; init; }

    /// <summary>The workloads whose ports its inputs name.</summary>
    public required Dictionary<string, Dictionary<string, long>> Ports { get; init; }

    /// <summary>The instances of these uses and all that they need, each after its needs.</summary>
    public static List<Instance> Closure(IEnumerable<Use> uses) =>
        Graph.Sort(uses.Select(use => use.Instance), instance => instance.Needs.Select(need => need.Instance), out _);
}
