using System.Net.Sockets;

namespace Gossip.Node.Traffic;

/// <summary>One call among the <see cref="HeldCalls"/>.</summary>
sealed class HeldCall(Socket? caller, Action<HeldCall> onEnded) : IDisposable
{
    const int TcpLevel = 6, TcpInfo = 11, Closed = 7, CloseWait = 8;

    readonly TaskCompletionSource<string> failure = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <inheritdoc cref="ServiceTarget.Port"/>
    public ushort Port { get; init; }

    /// <summary>Completes with the reason if the call must stop waiting.</summary>
    public Task<string> Failure => failure.Task;

    /// <summary>It has most likely gone, but may still want a response. Only a keep-alive probe tells, about a minute later.</summary>
    public bool HasClosedItsSide { get; private set; }

    /// <summary>Asks for the TCP state, because a read would see the end only behind the bytes that wait for the pod.</summary>
    public void CheckCaller()
    {
        if (caller is null) return;
        Span<byte> state = [0];
        try
        {
            if (OperatingSystem.IsLinux()) caller.GetRawSocketOption(TcpLevel, TcpInfo, state);
            else if (caller.Poll(0, SelectMode.SelectError)) state[0] = Closed;
        }
        catch (Exception error) when (error is ObjectDisposedException or SocketException)
        {
            return; // The call has just ended.
        }
        HasClosedItsSide = state[0] == CloseWait;
        if (state[0] == Closed) End("its caller has gone");
    }

    public void End(string reason)
    {
        if (failure.TrySetResult(reason)) onEnded(this);
    }

    public void Dispose() => End("");
}
