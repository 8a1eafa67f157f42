using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Networking.Machine;

namespace Gossip.Networking.Tests.Machine;

[SystemTest]
public class UnansweredConnectionsTests
{
    const string Answering = "10.48.2.1", Silent = "10.48.4.1";

    /// <summary>One address resets every connection, which is an answer. The route to the other leads nowhere.</summary>
    const string Setup = $"""
        PATH=$PATH:/usr/sbin
        ip link set lo up; ip address add {Answering}/32 dev lo
        ip link add v0 type veth peer name v1; ip link set v0 up; ip link set v1 up
        ip address add 192.0.2.1/24 dev v0; ip route add {Silent} dev v0
        echo "$0" | nft -f -
        """;

    [Fact]
    public async Task Only_a_node_whose_pods_do_not_answer_is_reported()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess && File.Exists("/usr/sbin/nft"), "network namespaces need root and nft");
        ConcurrentQueue<string> reported = [];

        // The thread gets a network namespace of its own, and ends with the test.
        await Task.Factory.StartNew(() => Call(reported), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        Assert.Equal([Silent], reported.Distinct());
    }

    static void Call(ConcurrentQueue<string> reported)
    {
        const int NewNetwork = 0x4000_0000;
        Assert.Equal(0, unshare(NewNetwork));
        using var setup = Process.Start("sh", ["-ec", Setup, UnansweredConnections.Script(ClusterRanges.Default.Pods)]);
        setup.WaitForExit();
        Assert.Equal(0, setup.ExitCode);
        using var listener = UnansweredConnections.Listen((Ipv4 pod) => reported.Enqueue(pod.ToString()));
        for (var clock = Stopwatch.StartNew(); reported.Count < 5 && clock.Elapsed < TimeSpan.FromMinutes(1); Thread.Sleep(20))
            foreach (var address in (string[])[Answering, Silent])
            {
                using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
                Assert.Throws<SocketException>(() => socket.Connect(IPAddress.Parse(address), 80));
            }
    }

    [DllImport("libc")]
    static extern int unshare(int flags);
}
