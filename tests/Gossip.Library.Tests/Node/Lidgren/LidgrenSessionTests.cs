using System.Net;
using Gossip.Node.Sealing;
using Gossip.Node.Tests.Streams;
using Gossip.Node.Transport;
using Gossip.Transports.Lidgren;

namespace Gossip.Node.Tests.Lidgren;

/// <summary>Logs, exec and port forwarding behave as they do over TCP.</summary>
[SystemTest]
public sealed class LidgrenSessionTests : SessionTests
{
    internal override NetworkTransport Create(Keyring keyring) =>
        new LidgrenTransport(new IPEndPoint(IPAddress.Loopback, 0), null, "home", keyring);
}
