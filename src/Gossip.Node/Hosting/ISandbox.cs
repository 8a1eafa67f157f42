using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node.Links;
using Gossip.Node.Loop;

namespace Gossip.Node;

/// <summary>Stands in for the machine of one node: its clock, network, disk and threads. Gossip.Testing implements it.</summary>
interface ISandbox
{
    TimeProvider Time { get; }
    ITransport Transport { get; }
    ILinkTransport Links { get; }
    IStore Store { get; }
    ulong RandomSeed { get; }

    /// <summary>Reaches the other hosts' web servers.</summary>
    HttpMessageHandler Http { get; }

    /// <summary>Stands in for the stream to a pod's node. Throws <see cref="PodAccessException"/> as that does.</summary>
    Task ReadLogsAsync(NodeAddress host, PodRun run, LogQuery query, Stream output, CancellationToken cancel);

    /// <summary>Takes over the calls of <see cref="NodeLoop.Step"/>. Returns what the loop calls when it has new work.</summary>
    Action Drive(NodeLoop loop);

    /// <summary>See <see cref="HostApp.Track"/>.</summary>
    IDisposable Track(string name, int index);
}
