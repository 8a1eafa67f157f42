using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using ObjectField = Gossip.Core.Kinds.ObjectField;

namespace Gossip.Bench.Network;

/// <summary>What a node knows of many services, whose endpoints are written by hand.</summary>
sealed class PretendView
{
    ObjectIndex objects = ObjectIndex.Empty;
    ulong version = 1;

    public ClusterView View => new(version, default, default, [], [], [], [], []) { ObjectIndex = objects };

    public static Ipv4 AddressOf(int service) => AddressPlan.Services[ClusterRanges.Default.NamedServices + service];

    /// <summary>Called <c>s0</c> and so on: port 80 of each leads to that port of these.</summary>
    public PretendView Services(int count, ushort port, Func<int, IEnumerable<Ipv4>> endpoints)
    {
        for (var i = 0; i < count; i++)
        {
            Put("Service", Name(i), ("spec.clusterIP", $"\"{AddressOf(i)}\""), ("spec.ports", """[{"port":80}]"""));
            Lead(i, port, endpoints(i));
        }
        return this;
    }

    /// <summary>Gives a service these endpoints, in place of those that it may have.</summary>
    public void Lead(int service, ushort port, IEnumerable<Ipv4> endpoints) => Put("Endpoints", Name(service), ("subsets", string.Create(
        CultureInfo.InvariantCulture,
        $$"""[{"addresses":[{{string.Join(',', endpoints.Select(one => $$"""{"ip":"{{one}}"}"""))}}],"ports":[{"port":{{port}}}]}]""")));

    public PretendView Put(string kind, string name, params (string Path, string Json)[] fields)
    {
        version++;
        var called = new ObjectName(kind, "default", name);
        var old = objects.Find(called);
        var held = new ObjectView(
            old?.Uid ?? new Uid(1, version), called, "v1", default, 1, version, null, false,
            [.. fields.Select(field => new ObjectField(field.Path, Encoding.UTF8.GetBytes(field.Json)))]);
        objects = objects.With(old is null ? [] : [old], [held]);
        return this;
    }

    static string Name(int service) => string.Create(CultureInfo.InvariantCulture, $"s{service}");
}
