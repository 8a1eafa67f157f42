using System.Globalization;
using Gossip.Core.Ports;

namespace Gossip.Core.Network;

/// <summary>
/// What a container's environment tells of the services in its namespace, as Kubernetes has it:
/// <c>REDIS_MASTER_SERVICE_HOST</c>, <c>REDIS_MASTER_SERVICE_PORT</c>, and the older names of Docker's links.
/// </summary>
static class ServiceVariables
{
    public static IEnumerable<KeyValuePair<string, string>> Of(ServiceBook services, string @namespace, NetworkTerms terms)
    {
        foreach (var (name, service) in services.All)
        {
            if (!string.Equals(name.Namespace, @namespace, StringComparison.Ordinal)) continue;
            if (!service.HasAddress || service.Address is not { } address || service.Ports.IsEmpty) continue;
            var host = terms.SeenByPods(address).ToString();
            var prefix = name.Name.ToUpperInvariant().Replace('-', '_').Replace('.', '_');
            var first = service.Ports[0];
            yield return new($"{prefix}_SERVICE_HOST", host);
            yield return new($"{prefix}_SERVICE_PORT", Text(first.Number));
            foreach (var port in service.Ports)
                if (port.Name.Length > 0)
                    yield return new($"{prefix}_SERVICE_PORT_{port.Name.ToUpperInvariant().Replace('-', '_')}", Text(port.Number));
            yield return new($"{prefix}_PORT", UrlOf(host, first));
            foreach (var port in service.Ports)
            {
                var protocol = port.Protocol.ToString();
                var link = $"{prefix}_PORT_{Text(port.Number)}_{protocol.ToUpperInvariant()}";
                yield return new(link, UrlOf(host, port));
                yield return new($"{link}_PROTO", protocol.ToLowerInvariant());
                yield return new($"{link}_PORT", Text(port.Number));
                yield return new($"{link}_ADDR", host);
            }
        }
    }

    static string UrlOf(string host, ServicePort port) => $"{port.Protocol.ToString().ToLowerInvariant()}://{host}:{Text(port.Number)}";

    static string Text(ushort number) => number.ToString(CultureInfo.InvariantCulture);
}
