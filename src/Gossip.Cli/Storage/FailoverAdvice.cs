using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Formats;
using Gossip.Formats.Compose.Mapping;

namespace Gossip.Cli.Storage;

/// <summary>Warns of what defeats the replicated volumes of applications that were just applied.</summary>
static class FailoverAdvice
{
    /// <summary>The apply is done, so a slow registry only costs a warning.</summary>
    static readonly TimeSpan DescribeTimeout = TimeSpan.FromSeconds(10);

    public static async Task WarnAsync(NodeClient node, IReadOnlyList<Application> applications, CancellationToken cancel)
    {
        var applied = applications.SelectMany(application => application.Objects, (application, manifest) => (application, manifest))
            .Where(each => each.manifest.Kind is "PersistentVolumeClaim" or "StatefulSet"
                || each.manifest.Root["spec"]?.ToJsonString().Contains("\"persistentVolumeClaim\"", StringComparison.Ordinal) == true)
            .Select(each => (Name: each.application.NameOf(each.manifest), each.application.Format)).ToList();
        var names = applied.Select(each => each.Name.ToString()).ToHashSet(StringComparer.Ordinal);
        List<string> warnings = [];
        foreach (var @namespace in applied.Select(each => each.Name.Namespace).Distinct())
        {
            if (await SurvivalInfo.ReadAsync(node, @namespace, cancel) is not { } report) continue;
            var own = report.Items("warnings").Where(warning => names.Overlaps(warning.Texts("objects")));
            warnings.AddRange(own.Select(warning => warning.Text("message")));
            foreach (var workload in report.Items("workloads"))
            {
                // In a Compose project an image's VOLUME is a claim, so the node has warned of it.
                var name = new ObjectName(workload.Text("kind"), @namespace, workload.Text("name"));
                if (workload!["images"] is not JsonArray images
                    || !applied.Exists(each => each.Name == name && each.Format != FileFormats.Compose)) continue;
                foreach (var image in images)
                    warnings.AddRange(OfImage(name.Name, image!, await VolumesOfAsync(node, @namespace, image.Text("image"), cancel)));
            }
        }
        foreach (var warning in warnings.Distinct()) Output.Note($"warning: {warning}");
    }

    /// <param name="declared">The image's <c>VOLUME</c>s.</param>
    internal static IEnumerable<string> OfImage(string workload, JsonNode container, IEnumerable<string> declared)
    {
        var mounts = container.Texts("mounts");
        foreach (var path in declared.Select(path => "/" + path.Trim('/')).Where(path => !UnreadImage.IsScratch(path)))
        {
            var isInside = mounts.Any(mount => LocalPath.IsBelow(path, mount));
            if (mounts.Any(mount => mount.TrimEnd('/') == path) || isInside && container.Flag("coversInner")) continue;
            yield return $"{workload} has a replicated volume, but its image {container.Text("image")} declares the VOLUME {path}. "
                + $"{(isInside ? "On Docker or Podman, what" : "What")} it writes there is not replicated, and ends with its container. "
                + "If that is data, mount a replicated volume at exactly that path";
        }
    }

    static async Task<IEnumerable<string>> VolumesOfAsync(NodeClient node, string @namespace, string image, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(DescribeTimeout);
        try
        {
            var query = new ImageQuery(@namespace, image, PullPolicy.IfNotPresent);
            return (await new ApiProjectCluster(node, pushes: false, json: false).DescribeAsync(query, timeout.Token)).Volumes;
        }
        catch (Exception unread) when (unread is ImageUnavailable or CliFailure
            || unread is OperationCanceledException && !cancel.IsCancellationRequested)
        {
            Output.Note($"warning: the image {image} cannot be read, so it may declare a VOLUME that is not replicated");
            return [];
        }
    }
}
