using System.Globalization;
using System.Text.Json;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tables.Quotas;

/// <summary>Amounts by resource name, as quotas and LimitRanges list them. CPU is in millicores, the rest in whole units.</summary>
sealed class ResourceList() : SortedDictionary<string, long>(StringComparer.Ordinal)
{
    static readonly (string Suffix, long Size)[] ByteUnits =
    [
        ("Pi", 1L << 50), ("Ti", 1L << 40), ("Gi", 1L << 30), ("Mi", 1L << 20), ("Ki", 1L << 10),
        ("T", 1_000_000_000_000), ("G", 1_000_000_000), ("M", 1_000_000), ("k", 1_000),
    ];

    /// <summary>What is not a quantity is left out.</summary>
    public static ResourceList Read(JsonElement? map)
    {
        var list = new ResourceList();
        if (map is not { ValueKind: JsonValueKind.Object } amounts) return list;
        foreach (var amount in amounts.EnumerateObject())
            if (Parse(amount.Name, JsonTexts.Scalar(amount.Value)) is { } value) list[amount.Name] = value;
        return list;
    }

    public static long? Parse(string name, string text) =>
        (IsCpu(name) ? Quantity.TryReadMilli(text, out var value, out _) : Quantity.TryReadWhole(text, out value, out _)) ? value : null;

    /// <summary>The amounts that are not zero.</summary>
    public static ResourceList Of(in Resources resources)
    {
        var list = new ResourceList();
        if (resources.Cpu.Value > 0) list["cpu"] = resources.Cpu.Value;
        if (resources.Memory.Value > 0) list["memory"] = resources.Memory.Value;
        if (resources.Disk.Value > 0) list["ephemeral-storage"] = resources.Disk.Value;
        foreach (var (name, count) in resources.Extended.IsDefault ? [] : resources.Extended) list[name] = count;
        return list;
    }

    /// <summary>Such as <c>1500m</c>, <c>2</c> or <c>512Mi</c>.</summary>
    public static string Format(string name, long amount)
    {
        var isBytes = name.EndsWith("memory", StringComparison.Ordinal) || name.EndsWith("storage", StringComparison.Ordinal)
            || name.Contains("hugepages-", StringComparison.Ordinal);
        var (suffix, size) = IsCpu(name) ? amount % 1000 == 0 ? ("", 1000) : ("m", 1)
            : ByteUnits.Where(unit => isBytes && amount != 0 && amount % unit.Size == 0).DefaultIfEmpty(("", 1)).MaxBy(unit => unit.Item2);
        return string.Create(CultureInfo.InvariantCulture, $"{amount / size}{suffix}");
    }

    /// <summary>Adds another list so many times. A sum that is too large stays at the greatest number.</summary>
    public ResourceList Add(ResourceList other, long times = 1)
    {
        foreach (var (name, amount) in other)
            this[name] = long.CreateSaturating(this.GetValueOrDefault(name) + (Int128)amount * times);
        return this;
    }

    /// <summary>Takes from another list what this one lacks.</summary>
    public ResourceList FillFrom(IEnumerable<KeyValuePair<string, long>> other)
    {
        foreach (var (name, amount) in other) this.TryAdd(name, amount);
        return this;
    }

    static bool IsCpu(string name) => name is "cpu" or "requests.cpu" or "limits.cpu";
}
