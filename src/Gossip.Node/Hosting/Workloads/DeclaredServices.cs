using System.Collections.Immutable;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Node.Workloads;

/// <summary>
/// The Services through which calls wake a container or process with an idle timeout: one for its name, and one for its host ports.
/// Its Deployment owns them.
/// </summary>
static class DeclaredServices
{
    const string PublishedSuffix = "-published";

    public static ObjectName NameOf(string service) => new(ServiceKind.Kind, Declaration.Namespace, service);

    public static IEnumerable<string> Errors(Workload workload, GossipOptions host)
    {
        if (workload.Options is not ContainerOptions { IdleTimeout: { } timeout } options) yield break;
        if (timeout < IdleTimeout.Min || timeout > IdleTimeout.Max) yield return "IdleTimeout: must be from 1 second to 30 days";
        if (!NameGrammar.IsServiceName(workload.Name + PublishedSuffix))
            yield return "IdleTimeout: its Services need a name that starts with a letter and has at most 53 characters";
        if (!options.Ports.Any(port => port.Protocol == ProtocolType.Tcp))
            yield return "IdleTimeout: nothing could wake it; declare its TCP port with WithPort";

        int[] hostPorts = [.. options.Ports.Select(port => port.HostPort).OfType<int>()];
        if (hostPorts.Length > 0 && host.Sandbox is null)
        {
            if (!OperatingSystem.IsLinux()) yield return "IdleTimeout: a host port wakes it only on Linux; remove it, and call it by name";
            else if (host.Network is null)
                yield return "IdleTimeout: this host must listen on the host port while it sleeps; add the package Gossip.Networking, "
                    + "and call options.UseLoopbackNetwork()";
        }
        foreach (var port in hostPorts)
            if (LoadBalancers.IsNodePort(port) || port == host.Port || LoadBalancers.ReservedBy([]).Keys.Any(taken => taken.Item1 == port))
                yield return $"IdleTimeout: nodes need port {port} themselves; choose another host port, below 30000";
            else if (workload.Program?.Image is null && options.Ports.Any(own => own.Port == port))
                yield return $"IdleTimeout: this host and the process cannot both listen on port {port}; give the process another";
    }

    /// <summary>The writes that make the cluster's Services match the workload. A user's Service of the same name is left alone.</summary>
    public static IEnumerable<Request> Changes(Workload workload, ObjectView deployment, ClusterView view)
    {
        var ports = workload.Options is ContainerOptions { IdleTimeout: not null } options ? options.Ports : [];
        foreach (var isPublished in (bool[])[false, true])
        {
            var name = NameOf(isPublished ? workload.Name + PublishedSuffix : workload.Name);
            JsonArray wanted =
            [
                .. ports.Where(port => !isPublished || port.HostPort is not null)
                    .Select(port => PortOf(isPublished ? port.HostPort!.Value : port.Port, port.Port, port.Protocol))
                    .DistinctBy(port => $"{port["name"]}"),
            ];
            if (view.ObjectIndex.Find(name) is not { } stored)
            {
                if (wanted.Count > 0) yield return new CreateObject(name, "v1", FieldsOf(wanted, isPublished, deployment));
                continue;
            }

            // That of an earlier Deployment is about to be collected, and is created again then.
            var isOwn = OwnerReference.Read(stored[Fields.OwnerReferences] ?? default).Any(owner => owner.Uid == deployment.Uid);
            var declared = JsonTexts.Text(JsonTexts.TryParse(stored[Fields.Annotations] ?? default) ?? default, Declaration.TextAnnotation);
            if (!isOwn || stored.Deleting || declared is null || declared == wanted.ToJsonString()) continue;
            yield return wanted.Count == 0
                ? new DeleteObject(name, null)
                : new ReplaceObject(name, stored.Version, FieldsOf(wanted, isPublished, deployment));
        }
    }

    static JsonNode PortOf(int port, int target, ProtocolType protocol) => new JsonObject
    {
        ["name"] = $"{protocol}-{port}".ToLowerInvariant(),
        ["port"] = port,
        ["targetPort"] = target,
        ["protocol"] = $"{protocol}".ToUpperInvariant(),
    };

    static ImmutableArray<ObjectField> FieldsOf(JsonArray ports, bool isPublished, ObjectView deployment) =>
    [
        Field(Fields.Annotations, new JsonObject
        {
            [Declaration.TextAnnotation] = ports.ToJsonString(),
            [isPublished ? ServiceSpec.PublishedAnnotation : ServiceSpec.StableAnnotation] = "true",
        }),
        Field(Fields.OwnerReferences, new JsonArray(new JsonObject
        {
            ["apiVersion"] = deployment.ApiVersion,
            ["kind"] = deployment.Name.Kind,
            ["name"] = deployment.Name.Name,
            ["uid"] = deployment.ShownUid,
        })),
        Field(Fields.Selector, new JsonObject { ["app"] = deployment.Name.Name }),
        Field(ServiceSpec.PortsField, ports),
        // Headless, so that the name leads to every port, as it does without a Service.
        isPublished ? Field("spec.type", "LoadBalancer") : Field(ServiceSpec.AddressField, "None"),
    ];

    static ObjectField Field(string path, JsonNode json) => new(path, Encoding.UTF8.GetBytes(json.ToJsonString()));
}
