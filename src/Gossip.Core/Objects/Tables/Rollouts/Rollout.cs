using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tables.Rollouts;

/// <summary>
/// How far a workload's pods have come to a template: a fact under <see cref="PodId.WholeOf"/> that the workload's keeper raises. The
/// cell with the most steps counts, whole. So after a partition the pods are those that one side planned and had, never a mixture.
/// </summary>
/// <param name="Target">Hash of the template that the pods are to have.</param>
/// <param name="Proven">
/// Hash of the last template of which all pods were available; 0 while there is none. A failed rollout goes back to it.
/// </param>
/// <param name="Failed">Hash of the template whose rollout did not get on in time; 0 when none did.</param>
/// <param name="Failure">Why it did not.</param>
/// <param name="Steps">Which pods are of which template now. None: all are of the target.</param>
sealed record Rollout(ulong Target, ulong Proven, ulong Failed, string Failure, ImmutableArray<RolloutStep> Steps)
{
    const int Fields = 5;

    /// <summary>A workload has pods of few templates at a time: one more for each change that comes before the last is through.</summary>
    const int TemplatesMax = 64;
    const int FailureMax = 400;

    /// <summary>The keys of every second pod of the greatest workload.</summary>
    const int RangesMax = 50_000;
    const int KeysMax = 2 * 100_000;

    /// <summary>Every pod has the target, and all were available at a time.</summary>
    public bool IsWhole => Steps.IsEmpty;

    /// <summary>The number of replicas that the steps were planned for; 0 without steps, and if release 0.1.0 planned them.</summary>
    public int Replicas { get; init; }

    /// <summary>Says the same; records compare arrays by reference.</summary>
    public bool Equals(Rollout? other) =>
        other is not null && (Target, Proven, Failed) == (other.Target, other.Proven, other.Failed) && Failure == other.Failure
        && Replicas == other.Replicas && Steps.Length == other.Steps.Length
        && Steps.Zip(other.Steps).All(pair => pair.First.Template == pair.Second.Template
            && pair.First.Keys.AsSpan().SequenceEqual(pair.Second.Keys.AsSpan()));

    public override int GetHashCode() => Target.GetHashCode();

    /// <summary>As a cell's value.</summary>
    public byte[] ToBytes()
    {
        var buffer = new WireBuffer(256);
        var writer = new MessagePackWriter(buffer);
        writer.WriteArrayHeader(Fields + 1);
        writer.Write(Target);
        writer.Write(Proven);
        writer.Write(Failed);
        Codec.WriteText(ref writer, Failure, FailureMax);
        writer.WriteArrayHeader(Steps.Length);
        foreach (var (template, keys) in Steps)
        {
            writer.WriteArrayHeader(2);
            writer.Write(template);
            WriteKeys(ref writer, keys);
        }
        writer.Write(Replicas);
        writer.Flush();
        return buffer.Written.ToArray();
    }

    /// <summary>Null for a cell that is not there, or is no rollout.</summary>
    public static Rollout? Read(Cell? cell)
    {
        if (cell is not { IsNull: false } held) return null;
        try
        {
            var reader = new MessagePackReader(held.Value);
            var hasReplicas = Codec.ReadArray(ref reader, Fields, "rollout") > Fields;
            var (target, proven, failed) = (reader.ReadUInt64(), reader.ReadUInt64(), reader.ReadUInt64());
            var failure = Codec.ReadText(ref reader, FailureMax, "rollout.failure");
            var steps = ImmutableArray.CreateBuilder<RolloutStep>(Codec.ReadCount(ref reader, TemplatesMax, "rollout.steps"));
            for (var i = 0; i < steps.Capacity; i++)
            {
                var fields = Codec.ReadArray(ref reader, 2, "rollout.step");
                steps.Add(new RolloutStep(reader.ReadUInt64(), ReadKeys(ref reader)));
                Codec.SkipRest(ref reader, fields - 2);
            }
            var replicas = hasReplicas ? reader.ReadInt32() : 0;
            return new Rollout(target, proven, failed, failure, steps.MoveToImmutable()) { Replicas = replicas };
        }
        catch (Exception poison) when (Codec.IsMalformed(poison))
        {
            return null;
        }
    }

    /// <summary>As pairs: how far after the end of the range before one begins, and how many keys follow its first.</summary>
    static void WriteKeys(ref MessagePackWriter writer, ImmutableArray<SlotKey> keys)
    {
        var ranges = 0;
        for (var i = 0; i < keys.Length; i++)
            if (i == 0 || keys[i].Value != keys[i - 1].Value + 1) ranges++;
        writer.WriteArrayHeader(2 * ranges);
        var end = 0UL;
        for (var i = 0; i < keys.Length;)
        {
            var from = i++;
            while (i < keys.Length && keys[i].Value == keys[i - 1].Value + 1) i++;
            writer.Write(keys[from].Value - end);
            writer.Write(i - from - 1);
            end = keys[i - 1].Value;
        }
    }

    static ImmutableArray<SlotKey> ReadKeys(ref MessagePackReader reader)
    {
        var ranges = Codec.ReadCount(ref reader, 2 * RangesMax, "rollout.keys") / 2;
        var keys = ImmutableArray.CreateBuilder<SlotKey>();
        var end = 0UL;
        for (var i = 0; i < ranges; i++)
        {
            var from = checked(end + reader.ReadUInt64());
            if (i > 0 && from == end) throw Codec.Bad("rollout.keys", "are not in ascending order");
            var more = Codec.ReadUpTo(ref reader, (ulong)(KeysMax - keys.Count), "rollout.keys");
            end = checked(from + more);
            for (var key = from; ; key++)
            {
                keys.Add(new SlotKey(key));
                if (key == end) break;
            }
        }
        return keys.DrainToImmutable();
    }
}

/// <summary>Which of a workload's pods are of a template.</summary>
/// <param name="Template">Its hash.</param>
/// <param name="Keys">Rising.</param>
readonly record struct RolloutStep(ulong Template, ImmutableArray<SlotKey> Keys);
