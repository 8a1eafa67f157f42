using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Runtimes.Processes.Network;

/// <summary>
/// A pod's ports on the machine: the node listens there and passes every connection on to the pod's address. It needs no
/// rule of a firewall and no privilege; it lasts as long as the node, and a later life of the node takes it up again.
/// </summary>
sealed class HostPorts(Action<NodeNote>? note) : IDisposable
{
    readonly List<IDisposable> listeners = [];
    readonly CancellationTokenSource closed = new();

    /// <summary>A plain process binds its free ports on the machine by itself, so they get no proxy.</summary>
    /// <exception cref="HostPortError">One cannot be had.</exception>
    public static HostPorts Open(ProcessPod pod, string machine, ProcessRuntimeOptions options)
    {
        var template = pod.Launch.Template;
        if (pod.Sandbox is null) template = FreePortAnnotation.WithoutChosen(template);
        return Open(template, pod.Ip, machine, options.PublishesEverywhere, options.Note);
    }

    /// <param name="isEverywhere">A TCP port is on all IPv4 addresses, not only on loopback and <paramref name="machine"/>.</param>
    /// <exception cref="HostPortError">One cannot be had.</exception>
    public static HostPorts Open(PodTemplate template, string ip, string machine, bool isEverywhere, Action<NodeNote>? note = null)
    {
        var ports = new HostPorts(note);
        if (template.HostNetwork) return ports;
        ImmutableArray<IPAddress> addresses = [.. new[] { IPAddress.Loopback, IPAddress.Parse(machine) }.Distinct()];
        foreach (var port in template.AllContainers.SelectMany(container => container.Ports))
        {
            if (port.HostPort == 0) continue;
            try
            {
                if (port.Protocol is not (PortProtocol.Tcp or PortProtocol.Udp))
                    throw new HostPortError(
                        $"hostPort {port.HostPort}: this runtime supports TCP and UDP; for {port.Protocol} set `hostNetwork: true`");
                var there = new IPEndPoint(IPAddress.Parse(ip), port.Number);
                // A UDP socket for all addresses could respond from another one than the client sent to.
                foreach (var address in port.HostIp is not null ? [AddressOf(port)]
                    : isEverywhere && port.Protocol == PortProtocol.Tcp ? [IPAddress.Any] : addresses)
                    if (port.Protocol == PortProtocol.Tcp) ports.Open(new IPEndPoint(address, port.HostPort), there);
                    else ports.OpenUdp(new IPEndPoint(address, port.HostPort), there);
            }
            catch (SocketException taken)
            {
                ports.Dispose();
                throw new HostPortError($"hostPort {port.HostPort}{(port.HostIp is { } at ? $" on {at}" : "")}: {taken.Message}");
            }
            catch
            {
                ports.Dispose();
                throw;
            }
        }
        return ports;
    }

    static IPAddress AddressOf(ContainerPort port) => IPAddress.TryParse(port.HostIp, out var address)
        ? address
        : throw new HostPortError($"hostPort {port.HostPort}: hostIP '{port.HostIp}' is not an IP address");

    void Open(IPEndPoint here, IPEndPoint there)
    {
        var listener = new TcpListener(here);
        listeners.Add(listener);
        listener.Start();
        _ = Pump.AcceptAsync(Dialer.WithKeepAlive(listener.Server).AcceptAsync, caller => PassOnAsync(caller, there), Warn);

        void Warn(string reason, string message) => note?.Invoke(new NodeNote(NoteLevel.Warning, reason, $"{here}", message));
    }

    void OpenUdp(IPEndPoint here, IPEndPoint there)
    {
        var listener = new Socket(here.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        listeners.Add(listener);
        listener.Bind(here);
        _ = new UdpRelay(listener, there, closed.Token).RunAsync();
    }

    async Task PassOnAsync(Socket caller, IPEndPoint there)
    {
        var opening = Dialer.OpenAsync(there, Timeout.InfiniteTimeSpan, closed.Token);
        await ((Task)opening).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!opening.IsCompletedSuccessfully) return; // As with Docker's proxy, the caller sees an orderly close.
        using var pod = await opening.ConfigureAwait(false);
        await Pump.JoinAsync(caller, pod, use: null, closed.Token, hostDied: default).ConfigureAwait(false);
    }

    public void Dispose()
    {
        if (closed.IsCancellationRequested) return;
        closed.Cancel();
        foreach (var listener in listeners) listener.Dispose();
    }
}

/// <summary>A port of the machine that a pod cannot have; the message names it.</summary>
sealed class HostPortError(string message) : Exception(message);
