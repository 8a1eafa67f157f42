using System.Globalization;

namespace Gossip.Core.Primitives;

/// <summary>An amount of CPU and memory that is used, or is expected to be.</summary>
/// <param name="Cpu">Thousandths of a core.</param>
/// <param name="Memory">Bytes.</param>
readonly record struct Load(long Cpu, long Memory)
{
    /// <summary>Shares are in thousandths.</summary>
    public const int Full = 1000;

    const int MaxShare = 1000 * Full;

    public static Load Of(in Resources resources) => new(resources.Cpu.Value, resources.Memory.Value);

    public static Load Max(Load one, Load other) => new(Math.Max(one.Cpu, other.Cpu), Math.Max(one.Memory, other.Memory));

    public static Load operator +(Load one, Load other) => new(one.Cpu + other.Cpu, one.Memory + other.Memory);

    public static Load operator -(Load one, Load other) => new(one.Cpu - other.Cpu, one.Memory - other.Memory);

    /// <summary>By how much it exceeds another, and zero where it does not.</summary>
    public Load Above(Load other) => Max(this - other, default);

    /// <summary>Its share of the scarcer resource. That may be above <see cref="Full"/>.</summary>
    public int ShareOf(Load size) => Math.Max(Share(Cpu, size.Cpu), Share(Memory, size.Memory));

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"cpu {Cpu}m, memory {Memory >> 20}Mi");

    static int Share(long part, long whole) =>
        whole <= 0 ? 0 : (int)Math.Min(Math.Clamp(part, 0, Resources.Greatest) * Full / whole, MaxShare);
}
