using Gossip.Core.Ports;

namespace Gossip.Node.Features;

/// <summary>Runs the host app's code for one feature of the library, such as singletons or queues, while the node runs.</summary>
interface IHostFeature
{
    /// <summary>The event loop runs. The node may not have joined its cluster yet.</summary>
    void Start() { }

    /// <summary>Every feature sees every event. Called within a turn of the loop, so it must not wait or run the app's code.</summary>
    void OnEvent(HostEvent hostEvent) { }

    /// <summary>The app begins to stop: declared code moves to other hosts, while the app's calls keep working. Must not wait.</summary>
    void BeginStop() { }

    /// <summary>Follows <see cref="BeginStop"/>, and waits until the app's code has ended. The node is still a member.</summary>
    /// <param name="timeout">Cancelled when the shutdown has no more time for this.</param>
    Task StopAsync(CancellationToken timeout) => Task.CompletedTask;

    /// <summary>The loop has ended, by a shutdown or by an error. Whatever still runs must be cancelled.</summary>
    void OnLoopEnded() { }
}
