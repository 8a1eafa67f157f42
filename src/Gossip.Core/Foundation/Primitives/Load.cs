using System.Globalization;

namespace Gossip.Core.Primitives;

/// <summary>An amount of CPU and memory that is used, or is expected to be.</summary>
/// <param name="Cpu">Thousandths of a core.</param>
/// <param name="Memory">Bytes.</param>
readonly record struct Load(long Cpu, long Memory)
{
    const int MaxShare = 1000 * Shares.Full;

    public static Load Of(in Resources resources) => new(resources.Cpu.Value, resources.Memory.Value);

    public static Load Max(Load one, Load other) => new(Math.Max(one.Cpu, other.Cpu), Math.Max(one.Memory, other.Memory));

    public static Load Min(Load one, Load other) => new(Math.Min(one.Cpu, other.Cpu), Math.Min(one.Memory, other.Memory));

    public static Load operator +(Load one, Load other) => new(one.Cpu + other.Cpu, one.Memory + other.Memory);

    public static Load operator -(Load one, Load other) => new(one.Cpu - other.Cpu, one.Memory - other.Memory);

    /// <summary>By how much it exceeds another, and zero where it does not.</summary>
    public Load Above(Load other) => Max(this - other, default);

    public Shares SharesOf(Load size) => new(Share(Cpu, size.Cpu), Share(Memory, size.Memory));

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"cpu {Cpu}m, memory {Memory >> 20}Mi");

    static int Share(long part, long whole) =>
        whole <= 0 ? 0 : (int)Math.Min(Math.Clamp(part, 0, Resources.Greatest) * Shares.Full / whole, MaxShare);
}

/// <summary>Thousandths of a node's CPU and memory. They may be above <see cref="Full"/>.</summary>
readonly record struct Shares(int Cpu, int Memory)
{
    public const int Full = 1000, Overloaded = 900;

    /// <summary>That of the scarcer resource.</summary>
    public int Max => Math.Max(Cpu, Memory);

    public int Mean => (Cpu + Memory) / 2;

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Cpu / 10}% of its CPU and {Memory / 10}% of its memory");

    /// <summary>A resource is overloaded here, and the other node uses at least <paramref name="margin"/> less of it.</summary>
    public bool IsOverloadedBeside(Shares other, int margin, int limit = Overloaded) =>
        Cpu > limit && Cpu - other.Cpu >= margin || Memory > limit && Memory - other.Memory >= margin;
}
