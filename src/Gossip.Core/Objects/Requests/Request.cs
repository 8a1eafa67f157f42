using System.Collections.Immutable;
using System.ComponentModel;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Requests;

/// <summary>Answered by <see cref="ObjectStored"/>, or refused AlreadyExists, TooLarge, Invalid.</summary>
sealed record CreateObject(ObjectName Name, string ApiVersion, ImmutableArray<ObjectField> Fields) : Request
{
    /// <summary>What its template was read as already; null to have it read.</summary>
    public ParsedTemplate? Template { get; init; }

    /// <summary>
    /// The namespace that it was asked for, as its uid: refused NotFound when that is gone by now. None for whatever has the name.
    /// </summary>
    public Uid Parent { get; init; }

    /// <inheritdoc cref="ReplaceObject.HasPrecondition"/>
    internal bool HasPrecondition { get; init; }

    /// <summary>Nobody has chosen it, so it loses to an object of its name in a cluster that this one merges with.</summary>
    internal bool IsDefault { get; init; }
}

/// <summary>
/// Makes the object's fields these: writes only the cells that differ, and null cells for those left out.
/// Answered by <see cref="ObjectStored"/>, or refused NotFound, Conflict.
/// </summary>
/// <param name="IfVersion">The resource version it was read at on this node; 0 for whatever it is now.</param>
sealed record ReplaceObject(ObjectName Name, ulong IfVersion, ImmutableArray<ObjectField> Fields) : Request
{
    /// <inheritdoc cref="CreateObject.Template"/>
    public ParsedTemplate? Template { get; init; }

    /// <summary>Of a bare Pod: only fields change that its node can follow, so it is not replaced.</summary>
    internal bool KeepsPod { get; init; }

    /// <summary>Kubernetes would count this write in the generation, also if it changes no field of the spec.</summary>
    internal bool RaisesGeneration { get; init; }

    /// <summary>
    /// The client relies on no other write coming between its read and this one, so it is rejected where that cannot be checked.
    /// Otherwise a version is compared only on this side of a partition, and the write may be merged with others.
    /// </summary>
    internal bool HasPrecondition { get; init; }
}

/// <summary>
/// Deletes every live object of the name that this node sees. For a derived pod (kind Pod with an owner) raises its
/// least epoch instead, so that a fresh one takes its place. What is being deleted already can be deleted with less grace. An object with
/// finalizers stays until they are taken out. Answered by <see cref="Deleted"/>, or refused NotFound, Conflict.
/// </summary>
/// <param name="Grace">Null for the pod's own.</param>
sealed record DeleteObject(ObjectName Name, TimeSpan? Grace) : Request
{
    /// <summary>No user asked for it: it rests on no member having the workload, so it needs a node that may decide.</summary>
    internal bool IsRetirement { get; init; }

    /// <summary>The version at which the object was read on this node; 0 for whatever it is now. Not of derived pods.</summary>
    public ulong IfVersion { get; init; }

    /// <summary>Of several objects of the name, made in different partitions, this one alone; <see cref="Uid.None"/> for all.</summary>
    public Uid Only { get; init; }

    /// <summary>The object stays until the dependents that block its deletion are gone.</summary>
    internal bool InForeground { get; init; }

    /// <summary>A workload's pods keep running.</summary>
    internal bool Orphans { get; init; }

    /// <summary>Only this node writes the object, or it goes with a lost node, whose deletion gives a minority its majority.</summary>
    internal bool NeedsNoMajority { get; init; }

    /// <inheritdoc cref="ReplaceObject.HasPrecondition"/>
    internal bool HasPrecondition { get; init; }
}

/// <summary>
/// What an object of a strong kind is now, by the word of most voters; its version and uid are those of its register. Answered by
/// <see cref="ObjectStored"/>, or refused NotFound, Unavailable.
/// </summary>
sealed record ReadObject(ObjectName Name) : Request;

/// <summary>A dry run of a create or replace. The response is <see cref="WriteChecked"/>, or the write's rejection.</summary>
sealed record CheckWrite(ObjectName Name, ImmutableArray<ObjectField> Fields) : Request;

/// <param name="Fields">Of a <see cref="CheckWrite"/>: its fields with what the node would allocate now.</param>
sealed record WriteChecked(ImmutableArray<ObjectField> Fields = default) : Reply;

/// <summary>Fetches writes to an object that other nodes have acknowledged and gossip has not delivered yet.</summary>
/// <remarks>The response is <see cref="Refreshed"/>.</remarks>
sealed record RefreshObject(ObjectName Name) : Request;

/// <summary>
/// Ends the run of a pod, as its disruption budget allows, so that the next one is elsewhere; a bare Pod moves too. Answered by
/// <see cref="Evicted"/> once that is durable, or refused NotFound, Conflict (another uid), Disrupted (its budget
/// forbids it now), Invalid (several budgets), Unavailable (nobody could decide in time).
/// </summary>
/// <param name="Uid">The pod's as shown, which must still be its own; empty for any.</param>
/// <param name="DryRun">Only says whether.</param>
sealed record EvictPod(ObjectName Name, string Uid = "", bool DryRun = false) : Request
{
    /// <summary>Where the workload allows it, its replacement starts first. The request is rejected until that has taken over.</summary>
    internal bool StartsFirst { get; init; }
}

/// <summary>
/// Adds containers to the run that a pod has now, on whatever node: they start there at once and end with it. Answered by <see
/// cref="ContainersAdded"/>, or refused NotFound, Conflict (another uid, or nothing runs), Invalid.
/// </summary>
/// <param name="Uid">The run's as shown.</param>
/// <param name="Containers">Each as <c>EphemeralReader</c> reads it, JSON.</param>
sealed record AddContainers(ObjectName Name, string Uid, ImmutableArray<ReadOnlyMemory<byte>> Containers) : Request
{
    /// <summary>Only says whether.</summary>
    public bool DryRun { get; init; }
}

/// <summary>
/// Names other voters, by whose majority singletons run: any number at first, then one name more or less at a time. With no names it
/// only asks. Answered by <see cref="VotersAre"/> once most of the voters before have durably consented, or refused NotFound (no live
/// node of the name), Invalid, Conflict (another change came first), Unavailable (too few consent, now).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ChangeVoters(ImmutableArray<string> Add, ImmutableArray<string> Remove) : Request;

/// <summary>
/// Makes a new list of voters and asks none of those before, who are gone for good. What they knew of strong objects is lost. Answered like
/// <see cref="ChangeVoters"/>.
/// </summary>
sealed record FoundVoters(ImmutableArray<string> Names) : Request;

/// <summary>Answered by <see cref="Seen"/>: everything this node knows now.</summary>
sealed record Look : Request
{
    /// <summary>The one instance.</summary>
    public static readonly Look Around = new();


    internal static readonly Look WithoutPods = new() { Scope = ViewScope.NoPods };

    /// <summary>Without pods too, but with the latest workloads.</summary>
    internal static readonly Look AtObjects = new() { Scope = ViewScope.NoPods, IsFresh = true };

    internal ViewScope Scope { get; private init; }

    internal bool IsFresh { get; private init; }
}

/// <summary>The object was created or changed: as it is shown now.</summary>
sealed record ObjectStored(ObjectView Object) : Reply
{
    /// <summary>Why a concurrent write through another node may have been missed. Empty in a connected cluster.</summary>
    internal string Warning { get; init; } = "";
}

/// <summary>The object was deleted, or is on its way out.</summary>
sealed record Deleted(ObjectName Name) : Reply
{
    /// <summary>It was a node that is not listed.</summary>
    internal bool WasUnknown { get; init; }

    /// <inheritdoc cref="ObjectStored.Warning"/>
    internal string Warning { get; init; } = "";
}

/// <summary>The node's next view has the object as its home nodes have it, unless they did not respond in time.</summary>
sealed record Refreshed : Reply;

/// <param name="Run">Which run ends: it is gone once no view shows an admission of it. Null when none ran.</param>
sealed record Evicted(ObjectName Name, PodRun? Run) : Reply;

/// <summary>The pod's node hears of them next.</summary>
sealed record ContainersAdded(ObjectName Name) : Reply;

/// <param name="Version">0 while nobody is named.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record VotersAre(uint Version, ImmutableArray<string> Names) : Reply;

/// <summary>The view that was asked for.</summary>
sealed record Seen(ClusterView View) : Reply;
