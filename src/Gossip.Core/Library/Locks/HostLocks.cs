using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Locks;

/// <summary>The outcome follows as <see cref="LockChanged"/>.</summary>
/// <param name="Id">Chosen by the host, and unique within its process.</param>
sealed record AcquireLock(long Id, string Name, bool Waits) : DisklessRequest
{
    /// <summary>See <see cref="HolderWatch"/>. All requests of a host for one lock must agree on it.</summary>
    public bool FastFailover { get; init; }
}

/// <summary>Ends a hold or a wait.</summary>
sealed record ReleaseLock(long Id) : DisklessRequest;

/// <param name="Why">After the end of a wait: what it was waiting for.</param>
sealed record LockReply(string Why) : Reply;

sealed record LockChanged(long Id, LockStatus Status, long Token, string Why) : HostEvent;

/// <summary>How the name of a host app's lock begins.</summary>
static class LockNames
{
    public const string Lock = "lock/", Singleton = "singleton/", Shard = "shard/", Instance = "instance/";

    public static bool IsOfInstance(string name) => name.StartsWith(Instance, StringComparison.Ordinal);

    /// <summary>Whether the library takes it for a singleton, a shard or an instance.</summary>
    public static bool IsOfGroup(string name) =>
        name.StartsWith(Singleton, StringComparison.Ordinal) || name.StartsWith(Shard, StringComparison.Ordinal) || IsOfInstance(name);
}

/// <summary>A lock that a host holds or awaits.</summary>
/// <param name="Since">Of one that is held, in Unix milliseconds.</param>
readonly record struct LockInfo(string Name, bool IsHeld, long Token, long Since);

/// <summary>Turns the host app's requests into tickets, and their changes into events.</summary>
sealed class HostLocks(LockClient client, LockPeers peers) : INodePart
{
    /// <summary>As many as a voter keeps grants of.</summary>
    public const int MaxTickets = 65_536;

    static readonly LockReply accepted = new("");

    readonly Dictionary<long, LockTicket> tickets = []; // looked up, or sorted

    /// <summary>The lock of a singleton or shard has been acquired, lost or released.</summary>
    public Action<LockTicket, Turn>? OwnerChanged { get; set; }

    public ReadOnlySpan<Type> Questions => new[] { typeof(AcquireLock), typeof(ReleaseLock) };

    public void OnQuestion(RequestId id, Request question, Turn turn) =>
        turn.Reply(id, question is AcquireLock acquire ? Acquire(acquire, turn) : Release((ReleaseLock)question, turn));

    /// <summary>Singletons, then held locks, then awaited ones, each by name. The locks of shards and instances are left out.</summary>
    public IEnumerable<LockInfo> List() => tickets.Values
        .Where(ticket => ticket.Status is LockStatus.Held or LockStatus.Waiting)
        .Where(ticket => !ticket.Name.StartsWith(LockNames.Shard, StringComparison.Ordinal) && !LockNames.IsOfInstance(ticket.Name))
        .Select(ticket => new LockInfo(ticket.Name, ticket.Status == LockStatus.Held, ticket.Token, ticket.ChangedAt)).Distinct()
        .OrderBy(one => (one.Name.StartsWith(LockNames.Lock, StringComparison.Ordinal), !one.IsHeld))
        .ThenBy(one => one.Name, StringComparer.Ordinal);

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (tickets.Count == 0 || peers.HasLostMajority) return; // NoMajority reports that.
        var stuck = tickets.Values.Where(ticket => client.IsUndecided(ticket) && LockNames.IsOfGroup(ticket.Name));
        if (stuck.Select(ticket => ticket.Name).Min(StringComparer.Ordinal) is { } name)
            problems.Add(new HealthProblem("LockUnavailable", $"{name} cannot start: {peers.WhyNoDecision()}"));
    }

    Reply Acquire(AcquireLock request, Turn turn)
    {
        if (tickets.Count >= MaxTickets)
            return new Refused(RefusedBecause.TooLarge, $"this host already holds or awaits {MaxTickets} locks: dispose each after use");
        var ticket = new LockTicket(request.Name, request.Waits, (changed, later) =>
        {
            if (changed.Status is LockStatus.Busy or LockStatus.Unavailable) tickets.Remove(request.Id);
            Report(changed, later);
            later.Signal(new LockChanged(request.Id, changed.Status, changed.Token, changed.Why));
        })
        {
            FastFailover = request.FastFailover,
        };
        tickets.Add(request.Id, ticket);
        client.Acquire(ticket, turn);
        return accepted;
    }

    LockReply Release(ReleaseLock request, Turn turn)
    {
        if (!tickets.Remove(request.Id, out var ticket)) return accepted;
        client.Release(ticket, turn);
        Report(ticket, turn);
        return new LockReply(ticket.Why);
    }

    void Report(LockTicket ticket, Turn turn)
    {
        if (LockNames.IsOfGroup(ticket.Name)) OwnerChanged?.Invoke(ticket, turn);
    }
}
