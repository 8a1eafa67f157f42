using System.Collections.Frozen;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;

namespace Gossip.Core.Turns;

/// <summary>
/// The parts of a node in their order, and who of them takes what. Looking a message or a timer up is an index into an array; a
/// kind that two parts declare, or that nobody does, is found when the node is made.
/// </summary>
sealed class NodeParts
{
    readonly INodePart[] parts;
    readonly INodePart?[] messages = new INodePart?[256];
    readonly INodePart?[] timers = new INodePart?[256];
    readonly FrozenDictionary<Type, INodePart> questions;

    // What runs with every message or turn is bound once. In the native executable, an interface call that meets over 64 types
    // overflows its cache, and is resolved anew each time.
    readonly Action<Turn>[] afterMessage, settled, sent;

    public NodeParts(params INodePart[] parts)
    {
        this.parts = parts;
        afterMessage = [.. Bind<ICommandStep>(part => part.OnCommands), .. Bind<ICommandStep>(part => part.OnPerformed)];
        settled = Bind<INodePart>(part => part.OnSettled);
        sent = Bind<ISendObserver>(part => part.OnSent);
        var asked = new Dictionary<Type, INodePart>();
        foreach (var part in parts)
        {
            foreach (var kind in part.Messages) Claim(messages, (byte)kind, part);
            foreach (var kind in part.Timers) Claim(timers, (byte)kind, part);
            foreach (var kind in part.Questions) asked.Add(kind, part);
        }
        questions = asked.ToFrozenDictionary();
    }

    /// <summary>Those that are a <typeparamref name="T"/> as well, in their order.</summary>
    public T[] That<T>() => [.. parts.OfType<T>()];

    public void Start(Turn turn)
    {
        foreach (var part in parts) part.Start(turn);
    }

    /// <summary>
    /// Hands a message to the part that reads its kind, then has the parts perform what that part queued for them. A message that
    /// nobody reads is of a newer node, and is skipped.
    /// </summary>
    /// <param name="only">When set, a message of any other part is skipped.</param>
    public void Deliver(in Message message, Turn turn, INodePart? only = null)
    {
        if (messages[(byte)message.Kind] is not { } reader || only is not null && reader != only) return;
        reader.OnMessage(message, turn);
        foreach (var hook in afterMessage) hook(turn);
    }

    public bool Reads(MessageKind kind) => messages[(byte)kind] is not null;

    public void Fire(NodeTimer timer, Turn turn) => timers[(byte)timer.Kind]?.OnTimer(timer, turn);

    public void Ask(RequestId id, Request question, Turn turn) => questions[question.GetType()].OnQuestion(id, question, turn);

    public void Settle(Turn turn)
    {
        foreach (var hook in settled) hook(turn);
    }

    public void BurstEnded()
    {
        foreach (var part in parts) part.OnBurstEnded();
    }

    public void Synced(Turn turn)
    {
        foreach (var part in parts) part.OnSynced(turn);
    }

    public void ClockStep(long step, Turn turn)
    {
        foreach (var part in parts) part.OnClockStep(step, turn);
    }

    public void Sent(Turn turn)
    {
        foreach (var hook in sent) hook(turn);
    }

    public void Stop(Turn turn)
    {
        foreach (var part in parts) part.OnStop(turn);
    }

    public void Leave(Turn turn)
    {
        foreach (var part in parts) part.OnLeave(turn);
    }

    Action<Turn>[] Bind<T>(Converter<T, Action<Turn>> hook) => Array.ConvertAll(That<T>(), hook);

    static void Claim(INodePart?[] table, byte kind, INodePart part)
    {
        Check.That(table[kind] is null);
        table[kind] = part;
    }
}
