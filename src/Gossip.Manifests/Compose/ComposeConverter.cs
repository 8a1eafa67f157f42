using System.Text.Json.Nodes;
using Gossip.Formats.Compose.Loading;
using Gossip.Formats.Compose.Mapping;
using Gossip.Formats.Compose.Model;
using Gossip.Formats.Compose.Sites;

namespace Gossip.Formats.Compose;

/// <summary>Turns the files of one Compose project into an application: first into the resolved model, then into objects.</summary>
static class ComposeConverter
{
    public static IReadOnlyList<Application> Convert(IReadOnlyList<SourceFile> files, ConvertContext context)
    {
        if (new ProjectLoader(context).Load(files) is not { } project) return [];
        ReportUnsupported(project.Root, "", context);
        SwarmTemplates.RejectInVolumes(project, context.Diagnostics);
        var target = new Target(project, context);
        var images = new ServiceImages(target);
        var sites = new ProjectSites(target, images);
        var (networks, ports) = (new Networks(target, admitsIngress: !sites.IsHeldBack), new PublishedPorts(target));
        networks.AddPolicies();
        var storage = new ProjectStorage(target, images);
        List<(Service, JsonObject)> workloads = [];
        foreach (var service in InStartOrder(target.Services))
        {
            var containerPorts = ports.Publish(service, networks.IsInternal(service), sites.PortsOf(service));
            networks.AddName(service, containerPorts);
            workloads.Add((service, new Workload(service, target, storage.Of(service), containerPorts, images).ToJson()));
        }
        new SharedPods(target).Add(workloads);
        SiteIngresses.Add(sites.All, target);
        // Objects that were made from invalid keys would only repeat those errors in other words.
        return context.Diagnostics.Errors.Count == 0 ? [target.Application] : [];
    }

    /// <summary>A pod must not see the Job's result, or the healthy pod, that this apply is about to replace.</summary>
    static List<Service> InStartOrder(IReadOnlyList<Service> services)
    {
        List<Service> ordered = [];
        HashSet<string> seen = [];
        foreach (var service in services.OrderByDescending(service => service.IsJob)) Visit(service);
        return ordered;

        void Visit(Service service)
        {
            if (!seen.Add(service.Key)) return;
            foreach (var other in services.Where(other => service["depends_on"][other.Key].IsSet)) Visit(other);
            ordered.Add(service);
        }
    }

    /// <summary>In the short syntax the key is the whole mount, which does have an effect.</summary>
    static string Ignored(ComposeKey key, Entry value) =>
        key.Path == "services.volumes.bind.selinux" && value.Origin.Key.EndsWith(']') ? "has the SELinux option z or Z, which has" : "has";

    /// <summary>Runs on the resolved model, so a key that was reset, or whose profile is off, is not reported.</summary>
    static void ReportUnsupported(Entry section, string path, ConvertContext context)
    {
        var diagnostics = context.Diagnostics;
        foreach (var (name, value) in section.Fields.Where(field => field.Value.IsSet))
        {
            var key = ComposeKeys.Find(ComposeKeys.Join(path, name))!;
            if (key.Path == "services.platform" && Builds.IsBuilt(section, context)) continue; // the builder gets it
            if (ComposeKeys.WhyNoHint(key, value) is { } why) diagnostics.Error(value, $"is not supported with this value: {why}");
            else if (key.Support == Support.Warning) diagnostics.Warn(value, $"{Ignored(key, value)} no effect: {key.Note}");
            if (key.Support == Support.Rejected && !ComposeKeys.AsksForNothing(key, value))
                diagnostics.Error(value, $"is not supported: {key.Note}");
            IEnumerable<Entry> below = key.Shape switch
            {
                Shape.Section => [value],
                Shape.Sections => value.Items,
                Shape.Named => value.Fields.Values,
                _ => [],
            };
            foreach (var each in below) ReportUnsupported(each, key.Path, context);
        }
    }
}
