using Gossip.Core.Ports;

namespace Gossip.Core.State;

/// <summary>From the code that holds a group's lock. Answered by <see cref="StateResult"/> or <see cref="StateFailed"/>.</summary>
/// <param name="Group">The name of the lock.</param>
abstract record StateCall(string Group, long Token) : DisklessRequest;

sealed record GetState(string Group, long Token, string Key) : StateCall(Group, Token);

/// <summary>A page of the entries with a prefix, in ordinal order of their keys.</summary>
/// <param name="After">The last key of the previous page.</param>
sealed record ListState(string Group, long Token, string Prefix, string? After) : StateCall(Group, Token);

/// <summary>The caller has checked the sizes of keys, values and the batch.</summary>
sealed record WriteState(string Group, long Token, StateEntry[] Changes) : StateCall(Group, Token);

/// <summary>Answered by <see cref="StateGroups"/>. It waits for a migration.</summary>
sealed record ListStateGroups : DisklessRequest;

/// <summary>On any node: all entries of a group that has a record, such as a partition, as of one moment after the request.</summary>
sealed record ExportState(string Group) : DisklessRequest;

/// <summary>On any node: replaces all entries of a group. Its owner gets a <see cref="StateTaken"/>.</summary>
sealed record ImportState(string Group, StateEntry[] Entries) : Request
{
    /// <summary>A state that has entries stays, and the response is <see cref="StateKept"/>.</summary>
    public bool KeepsExisting { get; init; }
}

sealed record StateKept : Reply;

/// <summary>Ends a restore: opens the lost partitions that it has not written to, of that state's set or of all instances.</summary>
sealed record ReopenPartitions(string Group) : Request;

/// <summary>Answered when no state depends on this stopping host any more, or nobody could take it.</summary>
sealed record HandOverState : DisklessRequest;

/// <summary>To a stopping host. The response is <see cref="StateLeft"/>.</summary>
sealed record CountStateLeft : DisklessRequest;

/// <param name="Pending">The states and instances that are still being handed over.</param>
/// <param name="OnlyHere">The groups of which no staying host is known to have the latest writes.</param>
/// <param name="Instances">The instances that no staying node is known to have.</param>
sealed record StateLeft(int Pending, List<string> OnlyHere, int Instances) : Reply;

sealed record StateGroups(string[] Names) : Reply;

/// <param name="HasMore">Of a page: another follows.</param>
sealed record StateResult(StateEntry[] Entries, bool HasMore = false) : Reply
{
    public static readonly StateResult Empty = new([]);

    public static StateResult PageOf(IEnumerable<StateEntry> entries)
    {
        var page = StateEntry.Page(entries);
        return new StateResult(page, HasMore: entries.Skip(page.Length).Any());
    }
}

enum StateFailure : byte
{
    /// <summary>Nothing was written.</summary>
    NotOwner,

    /// <summary>Nothing was written.</summary>
    TooLarge,

    /// <summary>A write may still take effect.</summary>
    Unavailable,
    Lost,
}

sealed record StateFailed(StateFailure Failure, string Message) : Reply;

/// <summary>Somebody else has opened the state, so the run must end and give up its lock.</summary>
sealed record StateTaken(string Group, long Token) : HostEvent;
