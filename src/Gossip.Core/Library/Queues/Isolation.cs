using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Answered when a suspect may start: no other one runs on this host, and its items have ended or had time to.</summary>
sealed record BeginIsolation(object Token) : DisklessRequest;

/// <summary>Ends an isolation, or withdraws the request for it.</summary>
sealed record EndIsolation(object Token) : DisklessRequest;

/// <summary>Lets work that may crash this host run alone, one suspect at a time. Meanwhile the host takes no queue items.</summary>
sealed class Isolation(QueueHost host)
{
    public static readonly TimeSpan DefaultDrain = TimeSpan.FromSeconds(15);

    sealed record Suspect(object Token, TimeSpan MaxDrain, Action<IsolationStep, Turn> Then);

    readonly List<Suspect> suspects = [];
    Instant? drainUntil;
    bool hasStarted, admitsItems;

    public bool IsOn => suspects.Count > (admitsItems ? 1 : 0);

    /// <summary>The items of all queues that run on this host.</summary>
    public int RunningItems { get; set; }

    /// <param name="then">Called once; with <see cref="IsolationStep.None"/> if the request is withdrawn.</param>
    public void Begin(object token, TimeSpan maxDrain, Action<IsolationStep, Turn> then, Turn turn)
    {
        suspects.Add(new Suspect(token, maxDrain, then));
        host.FlushSoon(turn);
    }

    /// <summary>Items may run beside the suspect that has started. Other suspects still wait, so they are not blamed for it.</summary>
    public void AdmitItems(Turn turn)
    {
        if (!admitsItems) host.FlushSoon(turn);
        admitsItems = true;
    }

    public void End(object token, Turn turn)
    {
        var index = suspects.FindIndex(suspect => suspect.Token.Equals(token));
        if (index < 0) return;
        if (index > 0 || !hasStarted) suspects[index].Then(IsolationStep.None, turn);
        suspects.RemoveAt(index);
        host.FlushSoon(turn);
        if (index > 0) return;
        hasStarted = admitsItems = false;
        drainUntil = null;
    }

    public void Flush(Turn turn)
    {
        if (hasStarted || suspects is not [var first, ..]) return;
        drainUntil ??= turn.Monotonic + first.MaxDrain;
        if (RunningItems > 0 && turn.Monotonic < drainUntil)
        {
            host.FlushAt(drainUntil.Value, turn);
            return;
        }
        hasStarted = true;
        first.Then(RunningItems == 0 ? IsolationStep.Alone : IsolationStep.Crowded, turn);
    }
}
