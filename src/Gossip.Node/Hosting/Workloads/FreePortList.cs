using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Core.Templates;

namespace Gossip.Node.Workloads;

/// <summary>What <see cref="ContainerOptions.WithFreePort"/> has declared.</summary>
sealed class FreePortList
{
    readonly List<(string Name, ProtocolType Protocol)> ports = [];

    public bool IsEmpty => ports.Count == 0;

    public void Add(string name, ProtocolType protocol) => ports.Add((name, protocol));

    public void WriteTo(JsonObject annotations)
    {
        if (IsEmpty) return;
        var declared = ports.Select(port =>
            new FreePort(port.Name, port.Protocol == ProtocolType.Udp ? PortProtocol.Udp : PortProtocol.Tcp));
        annotations[FreePortAnnotation.Key] = FreePortAnnotation.Write(declared);
    }

    /// <param name="used">The names in placeholders.</param>
    /// <param name="variables">The names of the variables that the user has set.</param>
    public IEnumerable<string> Errors(IEnumerable<string> used, ICollection<string> variables)
    {
        if (ports.Count > FreePort.MaxCount) yield return $"WithFreePort: {ports.Count} ports; the limit is {FreePort.MaxCount}";
        foreach (var (name, protocol) in ports)
        {
            if (!NameGrammar.IsPortName(name))
                yield return $"WithFreePort: '{name}' is not a port name, such as game or admin-api; "
                    + $"use at most {FreePort.MaxNameLength} lower-case letters, digits and single inner hyphens, with at least one letter";
            if (protocol is not (ProtocolType.Tcp or ProtocolType.Udp)) yield return $"WithFreePort: {protocol} is neither Tcp nor Udp";
            if (variables.Contains(FreePort.VariableOf(name)))
                yield return $"WithEnvironment: {FreePort.VariableOf(name)} holds the free port '{name}'; rename one of them";
        }
        foreach (var (name, count) in ports.CountBy(port => port.Name, StringComparer.Ordinal))
            if (count > 1) yield return $"WithFreePort: '{name}' is used twice; give each port its own name, also for TCP and UDP";
        foreach (var name in used.Except(ports.Select(port => port.Name), StringComparer.Ordinal))
            yield return $"Port: there is no free port '{name}'; declare it with WithFreePort";
    }
}
