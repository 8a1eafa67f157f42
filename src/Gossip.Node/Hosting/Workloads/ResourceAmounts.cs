using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;

namespace Gossip.Node.Workloads;

/// <summary>CPU and memory as Kubernetes quantities, and counts of the app's own resources.</summary>
sealed class ResourceAmounts
{
    readonly SortedDictionary<string, long> counts = new(StringComparer.Ordinal);
    string? cpu, memory;

    /// <summary>0 if it is not set or not valid, as is <see cref="MemoryBytes"/>.</summary>
    public long MilliCpu => cpu is not null && Quantity.TryReadMilli(cpu, out var value, out _) ? value : 0;

    public long MemoryBytes => memory is not null && Quantity.TryReadWhole(memory, out var value, out _) ? value : 0;

    /// <summary>A null keeps what an earlier call set.</summary>
    public void Set(string? newCpu, string? newMemory) => (cpu, memory) = (newCpu ?? cpu, newMemory ?? memory);

    /// <summary>The amount must have passed <see cref="ResourceName.RequestError"/>.</summary>
    public void Set(string resource, long amount) => counts[ResourceName.InFull(resource)] = amount;

    /// <summary>Null if none is set.</summary>
    public JsonObject? ToJson()
    {
        JsonObject json = [];
        if (cpu is not null) json["cpu"] = cpu;
        if (memory is not null) json["memory"] = memory;
        foreach (var (resource, amount) in counts) json[resource] = amount.ToString(CultureInfo.InvariantCulture);
        return json.Count > 0 ? json : null;
    }

    public IEnumerable<string> Errors()
    {
        if (cpu is not null && !Quantity.TryReadMilli(cpu, out _, out var cpuError)) yield return $"cpu: {cpuError}";
        if (memory is null) yield break;
        if (!Quantity.TryReadWhole(memory, out _, out var memoryError)) yield return $"memory: {memoryError}";
        else if (memory.EndsWith('m')) yield return $"memory: \"{memory}\" means thousandths of a byte; write {memory[..^1]}Mi";
    }
}
