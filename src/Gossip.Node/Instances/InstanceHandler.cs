using Gossip.Node.Queues;

namespace Gossip.Node.Instances;

/// <summary>The code for the instances of a name, as the host app registered it.</summary>
sealed record InstanceHandler(
    InstanceOptions Options, Type Argument, Func<QueueJson, ReadOnlyMemory<byte>, InstanceContext, CancellationToken, Task> Run)
{
    /// <summary>Writes an argument anew, as a run would read it.</summary>
    public required Func<QueueJson, ReadOnlyMemory<byte>, byte[]> Normalize { get; init; }

    public static byte[] NormalizeAs<T>(QueueJson serializer, ReadOnlyMemory<byte> json) => serializer.Write(serializer.Read<T>(json));

    /// <summary>No workload can have this id, so a deployment may turn one into instances of the same name.</summary>
    public static string IdOf(string name) => $"{name}.instances";

    public static InstanceHandler? Find(GossipOptions options, string name) =>
        options.Workloads.TryGetValue(IdOf(name), out var workload) ? workload.Instances : null;

    public IEnumerable<string> Errors(GossipOptions gossip)
    {
        if (Options.IdleTimeout <= TimeSpan.Zero || Options.IdleTimeout > TimeSpan.FromDays(30))
            yield return $"IdleTimeout: {Options.IdleTimeout} must be above zero and at most 30 days, or null for never";
        if (new QueueJson(gossip.Queues.Json).ErrorOf(Argument) is { } error) yield return error;
    }
}
