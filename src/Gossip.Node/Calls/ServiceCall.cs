using System.Net.Sockets;
using System.Security.Authentication;
using Gossip.Node.Traffic;

namespace Gossip.Node.Calls;

/// <summary>One connection or request, at any entrance. It does what <see cref="CallPolicy"/> decides.</summary>
/// <param name="traffic">Null without a node.</param>
sealed class ServiceCall(CallTarget target, DestinationPicker picker, ServiceTraffic? traffic, Affinity affinity = default) : IDisposable
{
    readonly CallPolicy policy = new();
    Destination? current;
    bool hasEnded;

    public NatHandling AcrossNat { get; set; }

    /// <summary>If this attempt fails, the next needs no wait.</summary>
    public bool HasAlternative { get; private set; }

    /// <summary>Cancelled when the host of this attempt is found dead.</summary>
    public CancellationToken HostDied { get; private set; }

    /// <summary>Why it gave up, in words that the caller may see.</summary>
    public string Failure { get; private set; } = "";

    /// <summary>Of the last attempt that failed.</summary>
    public Exception? Error { get; private set; }

    TimeSpan Now => (traffic?.Time ?? TimeProvider.System).GetElapsedTime(0);

    /// <summary>Where to make the next attempt, after a wait if need be. Null if the call has failed.</summary>
    public async ValueTask<Destination?> NextAsync(CancellationToken cancel)
    {
        while (true)
        {
            cancel.ThrowIfCancellationRequested();
            var destinations = await target.ListAsync(cancel).ConfigureAwait(false);
            string? behindNat = null;
            destinations = traffic?.Nat.Usable(destinations, AcrossNat, out behindNat) ?? destinations;
            if (behindNat is not null)
            {
                Failure = behindNat;
                return null;
            }
            var step = policy.Next(destinations, target.Limits, Now);
            if (!step.Candidates.IsEmpty)
            {
                current = picker.Pick(step.Candidates, affinity, Now);
                HasAlternative = step.Candidates.Length > 1;
                HostDied = traffic?.Deaths.Of(current) ?? default;
                return current;
            }
            if ((step.Failure ?? await target.WaitAsync(step.Wait, cancel).ConfigureAwait(false)) is not { } failure) continue;
            Failure = target.Explain(failure);
            return null;
        }
    }

    /// <inheritdoc cref="CallPolicy.OnFailed"/>
    public void OnFailed(Exception? error, bool wasSent = false)
    {
        Error = error;
        policy.OnFailed(current!, wasSent);
        AvoidDestination();
    }

    /// <summary>Has other calls go elsewhere for a while.</summary>
    public void AvoidDestination() => picker.Avoid(current!, Now);

    /// <summary>The first connection that opens. Without one, the call ends.</summary>
    /// <exception cref="IOException">The call has failed.</exception>
    public async Task<Stream> ConnectAsync(Func<Destination, Task<Stream>> open, CancellationToken cancel)
    {
        try
        {
            while (await NextAsync(cancel).ConfigureAwait(false) is { } destination)
                try
                {
                    return await open(destination).ConfigureAwait(false);
                }
                catch (Exception error) when (error is SocketException or IOException || error is AuthenticationException && HasAlternative)
                {
                    OnFailed(error);
                }
            throw new IOException(Failure, Error);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        if (!Interlocked.Exchange(ref hasEnded, true)) target.Dispose();
    }
}
