using Gossip.Core.Ports;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Schedules;

sealed record DeclareSchedule(ScheduleSpec Spec) : DisklessRequest;

/// <summary>Starts no further tick on this node.</summary>
sealed record StopSchedules : DisklessRequest;

/// <summary>The response is a <see cref="ScheduleTriggered"/> once the voters have stored it.</summary>
sealed record TriggerSchedule(string Name) : Request;

/// <summary>Pauses or resumes. The response comes once the voters have stored it.</summary>
sealed record SetSchedulePaused(string Name, bool IsPaused) : Request;

sealed record ReadSchedule(string Name) : DisklessRequest;

/// <summary>Brings a schedule's progress back from a backup. Progress that the voters have stored since stays, if it is further.</summary>
sealed record RestoreSchedule(string Name, ScheduleState State) : Request;

/// <summary>The response comes when the end is stored and the lock released, or when that has failed.</summary>
/// <param name="Error">Null if it returned.</param>
/// <param name="IsInterrupted">It gave up because it was cancelled, so it must run again.</param>
sealed record EndTick(long Id, string? Error, bool IsInterrupted) : DisklessRequest;

sealed record ScheduleAccepted : Reply;

sealed record ScheduleTriggered(TickId Tick) : Reply;

sealed record ScheduleIs(ScheduleState State) : Reply;

/// <summary>A schedule that a host declares.</summary>
/// <param name="Next">In Unix milliseconds; null if it never comes due again.</param>
readonly record struct ScheduleInfo(string Name, string Spec, long? Next);

/// <summary>The host must run the tick, and then send <see cref="EndTick"/>.</summary>
sealed record RunTick(long Id, string Schedule, TickRun Run) : HostEvent;

/// <summary>The tick's lock is lost, and another host may soon run it again.</summary>
sealed record CancelTick(long Id) : HostEvent;

/// <summary>Without a majority of the voters, to all live nodes: this side of the partition has started the tick.</summary>
/// <param name="Schedule">The hash of its name.</param>
readonly record struct TickStarted(ulong Schedule, long At) : IWireMessage<TickStarted>
{
    public static MessageKind Kind => MessageKind.TickStarted;

    public static void Write(ref MessagePackWriter writer, in TickStarted message)
    {
        writer.WriteArrayHeader(2);
        writer.Write(message.Schedule);
        writer.Write(message.At);
    }

    public static TickStarted Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 2, "tick");
        var started = new TickStarted(reader.ReadUInt64(), (long)Codec.ReadUpTo(ref reader, 1UL << 47, "tick.at"));
        Codec.SkipRest(ref reader, fields - 2);
        return started;
    }
}
