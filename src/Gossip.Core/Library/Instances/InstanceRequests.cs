using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Instances;

namespace Gossip.Core.Instances;

/// <summary>Stores an instance, or gives it a new argument.</summary>
sealed record StartInstance(InstanceId Id, string Key, ReadOnlyMemory<byte> Argument) : Request
{
    /// <summary>From a backup: an existing instance stays as it is, and one that may sleep begins asleep.</summary>
    public bool IsRestore { get; init; }

    public bool KeepsExisting { get; init; }

    /// <summary>The run that this starts should be on this node.</summary>
    public bool PrefersSelf { get; init; }

    /// <summary>The key as the client wrote it. If it differs from <see cref="Key"/>, it becomes a new instance's alias.</summary>
    public string? Spelling { get; init; }
}

/// <summary>Gives an instance a <see cref="KeyAlias"/>, unless it has one.</summary>
sealed record AliasInstance(InstanceId Id, string Spelling) : Request;

sealed record StopInstance(InstanceId Id) : Request;

/// <summary>The unusual keys that stopped instances have left with their states. Backups keep them.</summary>
sealed record ListStoppedKeys : DisklessRequest;

sealed record StoppedKeys(Dictionary<InstanceId, string> Keys) : Reply;

/// <summary>Does nothing if the key has a row.</summary>
sealed record RestoreStoppedKey(string Set, string Key) : Request;

/// <summary>Stops an instance, and deletes its durable state with its record.</summary>
sealed record DeleteInstance(InstanceId Id) : Request;

/// <param name="Existing">What a start found.</param>
sealed record InstanceWritten(bool HasChanged, Instance? Existing = null) : Reply;

/// <summary>The response is <see cref="InstanceFound"/>, as for the next three.</summary>
sealed record FindInstance(InstanceId Id) : DisklessRequest;

/// <summary>Wakes the instance, and keeps it awake until its idle timeout has passed after the <see cref="EndInstanceUse"/>.</summary>
/// <param name="PrefersSelf">If this wakes the instance, it should run on this node.</param>
sealed record BeginInstanceUse(InstanceId Id, bool PrefersSelf = false) : DisklessRequest;

/// <param name="IdleFor">How long ago its last request ended.</param>
sealed record EndInstanceUse(InstanceId Id, TimeSpan IdleFor = default) : DisklessRequest;

/// <summary>Has its host shorten its back-off.</summary>
sealed record HurryInstance(InstanceId Id) : DisklessRequest;

/// <summary>Signalled when a use begins, and at each change until it ends.</summary>
sealed record InstanceChanged(InstanceId Id, InstanceFound Found) : HostEvent;

/// <summary>Completes when no host has a request at this host's run, whose pod is stopping, or after the timeout.</summary>
sealed record DrainInstance(InstanceId Id, TimeSpan Timeout) : DisklessRequest;

/// <summary>Only for an instance in use. The app sends <see cref="ConfirmDrain"/> once its requests to that host have ended.</summary>
sealed record InstanceDraining(InstanceId Id, NodeId Host, ulong Number) : HostEvent;

sealed record ConfirmDrain(NodeId Host, ulong Number) : DisklessRequest;

sealed record InstanceDrained : Reply;

/// <param name="Status">Null if there is no such instance. For the id of an alias, that of the real one.</param>
/// <param name="IsCallable">It is running, and will not fall asleep while this node uses it.</param>
/// <param name="IsKnownSet">The name is declared, or has instances.</param>
sealed record InstanceFound(InstanceStatus? Status, bool IsCallable, bool IsKnownSet) : Reply
{
    /// <summary>Null if it never sleeps.</summary>
    public TimeSpan? IdleTimeout { get; init; }

    /// <summary>The live host on which a run that was ready is stopping. Null if there is none, or if that run falls asleep.</summary>
    public Member? DrainingOn { get; init; }
}

/// <param name="After">The hash that the previous page ended with.</param>
sealed record ListInstances(string Set, string After = "") : DisklessRequest;

/// <param name="Items">Empty after the last page.</param>
sealed record InstancePage(InstanceStatus[] Items) : Reply;

sealed record CountInstances : DisklessRequest;

sealed record InstanceCounts(InstanceSetCount[] Sets) : Reply;

/// <param name="FirstWaiting">Null if none waits.</param>
sealed record InstanceSetCount(string Name, int Running, int Waiting, int Asleep, InstanceStatus? FirstWaiting);

enum InstancePhase : byte { Waiting, Running, Asleep }

/// <param name="Host">Null unless it is placed on a live node.</param>
/// <param name="Reason">Why it waits.</param>
sealed record InstanceStatus(Instance Instance, InstancePhase Phase, Member? Host = null, string? Reason = null)
{
    public bool IsBackingOff { get; init; }
}
