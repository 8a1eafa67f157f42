using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>A request that has no response yet.</summary>
sealed class OpenRequest(NodeId peer, StateRequest message, Action<StateResponse, Turn> then, Instant since)
{
    public NodeId Peer => peer;
    public StateRequest Message => message;
    public Action<StateResponse, Turn> Then => then;

    /// <summary>Sent in place of the message.</summary>
    public StateBundle? Bundle { get; init; }

    /// <summary>Its place in the stream to the peer, and the time. It is last in line until it is sent.</summary>
    public (long Place, Instant At) FirstSend { get; set; } = (long.MaxValue, since);

    public (long Place, Instant At)? LastSend { get; set; }

    /// <summary>What it takes of the window.</summary>
    public int Bytes { get; set; }

    public bool IsClosed { get; set; }
}

/// <summary>
/// Flow control for the requests to one peer. When thousands of states move at once, a request can wait in line for seconds. That must
/// neither overflow the stream nor look like a loss, because repeats and replaced copies would make the line longer.
/// </summary>
sealed class PeerRequests(Action<OpenRequest, Turn> send)
{
    /// <summary>Four pages. Whatever is in flight delays the calls that follow it on the stream.</summary>
    const int WindowBytes = 2 << 20;

    /// <summary>Requests up to this size pass the line, so that a small write does not wait for a whole move.</summary>
    public const int SmallBytes = 2 << 10;

    static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(8);

    readonly Queue<OpenRequest> unsent = [];

    /// <summary>Small messages pass large ones in both directions, so responses come in order only within each of four lanes.</summary>
    readonly (long Place, Instant At)[] lastResponses = new (long, Instant)[4];
    long sends;
    int bytesInFlight;

    /// <summary>A page's size is not known before it is read, so recent ones stand in for it.</summary>
    int pageBytes = 64 << 10;

    public int Count { get; private set; }

    public void Add(OpenRequest request, Turn turn)
    {
        Count++;
        if (SizeOf(request) <= SmallBytes || request.Bundle is not null) Send(request, turn); // Bundles have their own window.
        else unsent.Enqueue(request);
        Flush(turn);
    }

    public void Close(OpenRequest request)
    {
        Count--;
        request.IsClosed = true;
        FreeWindow(request);
    }

    public void OnResponse(OpenRequest request, in StateResponse response, Instant now)
    {
        var isLarge = request.Bundle is not null || request.Message.IsLarge;
        ref var last = ref lastResponses[(isLarge ? 2 : 0) + (response.IsLarge ? 1 : 0)];
        last = (Math.Max(last.Place, request.FirstSend.Place), now);
        if (ReadsPage(request.Message) && response.Verdict != StateVerdict.Pending)
            pageBytes = Math.Max(pageBytes / 8 * 7, response.Size + (2 * SmallBytes));
    }

    /// <summary>The peer has the request, so its silence counts from now.</summary>
    public void OnPending(OpenRequest request, Instant now)
    {
        FreeWindow(request);
        request.LastSend = request.FirstSend = (0, now);
    }

    /// <summary>The wait for a response begins with the last one that may have been ahead of it in its lane.</summary>
    public Instant WaitsSince((long Place, Instant At) sent)
    {
        var since = sent.At;
        foreach (var last in lastResponses)
            if (last.Place < sent.Place && last.At > since) since = last.At;
        return since;
    }

    public void Flush(Turn turn)
    {
        while (bytesInFlight < WindowBytes && unsent.TryDequeue(out var next))
        {
            if (next.IsClosed) continue;
            next.Bytes = SizeOf(next);
            bytesInFlight += next.Bytes;
            Send(next, turn);
        }
    }

    public void Send(OpenRequest request, Turn turn)
    {
        var sent = (++sends, turn.Monotonic);
        if (request.LastSend is null) request.FirstSend = sent;
        else if (IsIgnored(request, turn.Monotonic)) FreeWindow(request);
        request.LastSend = sent;
        send(request, turn);
    }

    /// <summary>A frozen copy never responds to a change, and must not hold up the reads of other copies.</summary>
    bool IsIgnored(OpenRequest request, Instant now) =>
        lastResponses.Any(last => last.Place > request.FirstSend.Place) || now >= WaitsSince(request.FirstSend) + MaxSilence;

    void FreeWindow(OpenRequest request)
    {
        bytesInFlight -= request.Bytes;
        request.Bytes = 0;
    }

    int SizeOf(OpenRequest request) => request.Message.Size + (ReadsPage(request.Message) ? pageBytes : 0);

    /// <summary>Thousands of shards list their states when they start, and that is as much data as a move.</summary>
    static bool ReadsPage(in StateRequest request) =>
        request.Step == StateStep.Read || request.Call?.Operations.Any(operation => operation.Action == KeyAction.List) == true;
}
