using System.Net;
using System.Net.Sockets;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Networking.Names;

namespace Gossip.Networking.Tests.Names;

/// <summary>A real server on loopback, asked with bytes written by hand.</summary>
public sealed class NameServerTests : IDisposable
{
    readonly IPEndPoint at;
    readonly NameServer server;
    readonly Socket caller = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);

    public NameServerTests()
    {
        TestSystem.RequireLinux(TestSystem.LoopbackRange);
        // An address of its own. A port of 127.0.0.1 that is free for UDP may be that of somebody's TCP connection.
        at = new IPEndPoint(new IPAddress([127, 53, (byte)Random.Shared.Next(256), (byte)Random.Shared.Next(1, 255)]), 1053);
        server = new NameServer(at, () => []);
        caller.Connect(at);
    }

    void Use(params (string Name, uint Address)[] services) => server.Use(new NameTable(
        [.. services.Select(one => new ServiceName("default", one.Name, new Ipv4(one.Address), "", [], []))]));

    /// <summary>For the address of a service of the namespace default (RFC 1035, 4.1).</summary>
    static byte[] Question(string service, byte number = 7) =>
    [
        0, number, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0,
        .. $"{service}.default.svc.cluster.local".Split('.')
            .SelectMany(label => (byte[])[(byte)label.Length, .. label.Select(c => (byte)c)]),
        0, 0, 1, 0, 1,
    ];

    /// <summary>The address in an answer with one, which is its last four bytes; the answer's code when it has none.</summary>
    async Task<string> AskAsync(string service, byte number = 7, Socket? from = null)
    {
        from ??= caller;
        await from.SendAsync(Question(service, number));
        var answer = new byte[512];
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(20)); // a bound for what hangs
        var length = await from.ReceiveAsync(answer, patience.Token);
        Assert.Equal(number, answer[1]);
        return answer[7] == 1 ? new IPAddress(answer[(length - 4)..length]).ToString() : $"code {answer[3] & 15}";
    }

    [Fact]
    public async Task An_answer_is_that_of_the_last_table_also_for_who_asked_before()
    {
        Use(("web", 0x0A60_0501));
        Assert.Equal("10.96.5.1", await AskAsync("web"));
        Assert.Equal("10.96.5.1", await AskAsync("web", number: 8));
        Assert.Equal("code 3", await AskAsync("db"));
        Use(("web", 0x0A60_0502), ("db", 0x0A60_0503));
        Assert.Equal("10.96.5.2", await AskAsync("web"));
        Assert.Equal("10.96.5.3", await AskAsync("db"));
        Use();
        Assert.Equal("code 3", await AskAsync("web"));
    }

    [Fact]
    public async Task What_one_caller_was_told_is_not_repeated_to_another()
    {
        var pod = Ipv4.TryParse("127.0.0.9")!.Value;
        ServiceName web = new("default", "web", null, "", [], [new NamedHost("a", pod)]) { StableAddress = new Ipv4(0x0A60_0501) };
        var table = new NameTable([web]);
        server.Use(table, new DockerNames(table, [web], [new DockerPeer(pod, "default", "web-1", "", "")]));
        using var own = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        own.Bind(IPEndPoint.Parse("127.0.0.9:0"));
        own.Connect(at);
        Assert.Equal("127.0.0.9", await AskAsync("web", from: own));
        Assert.Equal("10.96.5.1", await AskAsync("web"));
    }

    [Fact]
    public async Task Whatever_bytes_come_the_next_question_is_answered()
    {
        Use(("web", 0x0A60_0501));
        var good = Question("web");
        byte[] loop = [.. good[..12], 0xC0, 12, 0, 1, 0, 1], endless = [.. good[..4], 0xFF, 0xFF, .. good[6..]];
        byte[][] bad =
        [
            [], [0], good[..11], good[..12], good[..^1], loop, endless, [.. good[..12], 63], [.. good, 1, 2, 3], new byte[512],
            [.. good[..2], 0x85, 0x80, .. good[4..]], // an answer that nobody asked for
            .. Enumerable.Range(0, 200).Select(seed =>
            {
                var broken = good.ToArray();
                for (var i = 0; i < 3; i++) broken[new Random((seed * 3) + i).Next(2, broken.Length)] = (byte)(seed * 37);
                return broken;
            }),
        ];
        using var other = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp); // takes what is said to such
        other.Connect(at);
        foreach (var bytes in bad)
        {
            await other.SendAsync(bytes);
            Assert.Equal("10.96.5.1", await AskAsync("web"));
        }

        // By TCP a length comes first, which may lie.
        foreach (var bytes in (byte[][])[[255, 255, 1], [0, 0], [0, 5, 1, 2, 3, 4, 5], [0, 12, .. good[..12]]])
        {
            using var stream = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            await stream.ConnectAsync(at);
            await stream.SendAsync(bytes);
            Assert.Equal("10.96.5.1", await AskAsync("web"));
        }
    }

    /// <summary>As fast as it answers, with 50 under way. <c>bench network</c> tells how fast that is.</summary>
    [Fact]
    public async Task Twenty_thousand_questions_in_a_flood_are_all_answered()
    {
        const int UnderWay = 50, All = 20_000;
        Use(("web", 0x0A60_0501));
        var (question, answer) = (Question("web"), new byte[512]);
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1)); // a bound for an answer that was lost
        for (var i = 0; i < All + UnderWay; i++)
        {
            if (i < All) await caller.SendAsync(question);
            if (i >= UnderWay) Assert.Equal([10, 96, 5, 1], answer[..await caller.ReceiveAsync(answer, patience.Token)][^4..]);
        }
    }

    public void Dispose()
    {
        caller.Dispose();
        server.Dispose();
    }
}
