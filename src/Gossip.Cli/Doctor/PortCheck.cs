using System.Net;
using System.Net.Sockets;
using Gossip.Node.Transport;

namespace Gossip.Cli.Doctor;

/// <summary>Whether a node could listen where its options say.</summary>
static class PortCheck
{
    public static IReadOnlyList<Finding> Run(NodeHost.Settings node)
    {
        var gossip = new IPEndPoint(IPAddress.Parse(node.Options.BindAddress!), node.Options.Port!.Value);
        Finding?[] all =
        [
            Listen(node.Options.Transport == TransportKind.Sockets ? gossip : null, ProtocolType.Tcp, "--bind", "--port")
                ?? Listen(gossip, ProtocolType.Udp, "--bind", "--port"),
            Listen(node.Api, ProtocolType.Tcp, "--api", "--api"),
            Listen(node.Ingress, ProtocolType.Tcp, "--ingress", "--ingress"),
            Listen(node.IngressTls, ProtocolType.Tcp, "--ingress-tls", "--ingress-tls"),
        ];
        int?[] ports = [gossip.Port, node.Api.Port, node.Ingress?.Port, node.IngressTls?.Port];
        return all.OfType<Finding>().ToList() is [_, ..] problems
            ? problems
            : [Finding.Ok("ports", $"{string.Join(", ", ports.OfType<int>())} are free")];
    }

    static Finding? Listen(IPEndPoint? at, ProtocolType protocol, string addressOption, string portOption)
    {
        if (at is null) return null;
        try
        {
            using var socket = new Socket(at.AddressFamily, protocol == ProtocolType.Tcp ? SocketType.Stream : SocketType.Dgram, protocol);
            socket.Bind(at);
            return null;
        }
        catch (SocketException error)
        {
            return Finding.Error("ports", $"cannot listen on {at}: {error.Message}", error.SocketErrorCode switch
            {
                SocketError.AddressNotAvailable => $"Give {addressOption} an address of this machine.",
                SocketError.AccessDenied => $"Run as root, or choose a port above 1023 with {portOption}.",
                _ => $"Choose another port with {portOption}, or stop the program that '{ListCommand(at.Port)}' shows.",
            });
        }
    }

    static string ListCommand(int port) =>
        OperatingSystem.IsWindows() ? $"netstat -ano | findstr :{port}"
        : OperatingSystem.IsMacOS() ? $"lsof -i :{port}"
        : $"ss -tulpn sport = :{port}";
}
