using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Formats.Compose.Mapping;
using Gossip.Formats.Compose.Sites;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Compose.Lookup;

/// <summary>Finds the <see cref="ProjectFacts"/> of a project, and sends the local files that its volumes do not have yet.</summary>
sealed class ProjectLookup(IProjectCluster cluster, IFileSystem disk, Application application)
{
    static readonly TimeSpan DescribeTimeout = TimeSpan.FromSeconds(30);

    /// <summary>For a call whose result only decides whether a newer image is mentioned.</summary>
    static readonly TimeSpan NewsTimeout = TimeSpan.FromSeconds(3);

    readonly ProjectNeeds needs = application.Needs!;
    readonly ProjectFacts facts = new();

    /// <param name="pull">Takes the newest image of every tag, as with <c>pull_policy: always</c>.</param>
    public async Task<ProjectFacts> FindAsync(bool pull, CancellationToken cancel)
    {
        var inventory = await ReadInventoryAsync(cancel);
        var record = facts.Record = inventory?.Record;
        await Parallel.ForEachAsync(needs.Images, new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = cancel },
            async (image, stop) =>
            {
                var known = ImageDescription.Read(
                    Encoding.UTF8.GetBytes(record?.GetValueOrDefault(ProjectFacts.RecordKey(image.Key)) ?? ""));
                await FindImageAsync(image.Key, pull && image.Value != "never" ? "always" : image.Value, known, stop);
            });
        var wanted = needs.Files.ToList();
        foreach (var file in needs.WritableFiles)
        {
            if (!(await CopiesInAsync(file.Claim, cancel)).ContainsKey(file.Path)) continue;
            facts.DataFiles.Add(file.Source);
            wanted.RemoveAll(other => other.Source == file.Source);
            wanted.Add(file);
        }
        foreach (var files in wanted.Where(files => files.IsReadOnly))
            if (await SendAsync(files, cancel) is { } image) facts.ReadOnlyCopies[files.Source] = image;
        foreach (var claim in wanted.Where(files => !files.IsReadOnly).GroupBy(files => files.Claim))
        {
            var records = await CopiesInAsync(claim.Key, cancel);
            foreach (var files in claim) await CopyOnceAsync(files, records, cancel);
            facts.Copies[claim.Key] = records;
        }
        foreach (var files in needs.ReadOnlyMounts.Where(files => inventory?.Objects.Contains(NameOf(files.Claim)) == true))
            if (await MayHideWritesAsync(files, cancel))
                facts.Messages.TryAdd(files.Source, ($"shows your local files, and not what services wrote to the volume {files.Claim}. "
                    + $"Remove :ro, or fetch that with 'gossip volume cp {application.Namespace}/{files.Claim}:/{files.Path} DIRECTORY'",
                    IsError: false));
        foreach (var (claim, services) in needs.NodeClaims) await FindFirstNodeAsync(claim, services, cancel);
        facts.MayAddSites = !cluster.IsUnattended || record is null || record.ContainsKey(ProjectSites.RecordKey);
        if (needs.HasTraefikLabels) await FindProxiesAsync(cancel);
        return facts;
    }

    async Task FindProxiesAsync(CancellationToken cancel)
    {
        facts.HasIngressNodes = await cluster.HasIngressNodesAsync(cancel);
        if (needs.ProxyNetworks.Count == 0) return;
        // Workloads count, and not pods, so that a proxy which is stopped for a while does not hand its sites over.
        var deployments = await cluster.WorkloadsAsync("Deployment", cancel);
        if (deployments is null || await cluster.WorkloadsAsync("DaemonSet", cancel) is not { } daemons)
        {
            var knownFree = facts.Record?.GetValueOrDefault(ProjectSites.FreeNetworksKey)?.Split(',') ?? [];
            facts.UnseenNetworks.UnionWith(needs.ProxyNetworks.Except(knownFree));
            return;
        }
        static IEnumerable<JsonNode?> Items(JsonNode? list) => list as JsonArray ?? [];
        foreach (var template in deployments.Concat(daemons).Select(workload => workload.Below("spec", "template")))
        {
            var runsTraefik = Items(template.Below("spec", "containers")).Any(container => ProjectSites.IsTraefik(
                container.Below("image").AsText(), Items(container.Below("args")).Select(word => word.AsText())));
            if (!runsTraefik) continue;
            facts.ProxyNetworks.UnionWith(
                needs.ProxyNetworks.Where(network => template.Below("metadata", "labels", Networks.LabelPrefix + network) is not null));
        }
    }

    /// <summary>Which images to build, with the reason. One that was pulled before is kept, also while its registry is down.</summary>
    public async Task<Dictionary<string, string>> FindUnpullableAsync(CancellationToken cancel)
    {
        var record = (await ReadInventoryAsync(cancel))?.Record;
        var unpullable = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var image in needs.Buildable.Where(image => record?.ContainsKey(ProjectFacts.RecordKey(image)) != true))
        {
            var query = new ImageQuery(application.Namespace, image, PullPolicy.IfNotPresent);
            if (await DescribeAsync(query, DescribeTimeout, cancel) is (null, var problem)) unpullable[image] = problem;
        }
        return unpullable;
    }

    async Task<Inventory?> ReadInventoryAsync(CancellationToken cancel) =>
        await cluster.Store.FindAsync(Inventory.Of(application).StoredAs, cancel) is { } stored ? Inventory.Read(stored) : null;

    /// <summary>
    /// As with Compose, a tag that was pulled once stays as it is until someone asks for a pull: the next image may be a new major version
    /// of a database. An image that was pushed, or built on the engine, is the user's own, and is always current.
    /// </summary>
    async Task FindImageAsync(string image, string policy, ImageDescription? known, CancellationToken cancel)
    {
        var keeps = policy != "always" && known is { Origin: not ImageOrigin.Pushed };
        var asked = policy == "never" || keeps && known!.Origin == ImageOrigin.Engine ? PullPolicy.Never
            : policy == "always" || keeps ? PullPolicy.Always
            : PullPolicy.IfNotPresent;
        var isNewsOnly = keeps && asked == PullPolicy.Always;
        var (found, problem) = await DescribeAsync(
            new(application.Namespace, image, asked), isNewsOnly ? NewsTimeout : DescribeTimeout, cancel);
        var isKept = found is null || keeps && (found.Origin == ImageOrigin.Registry || known!.Origin == ImageOrigin.Registry);
        var message = (found, known) switch
        {
            (null, null) => $"cannot be read: {problem}. Until you apply again when it can be read, its HEALTHCHECK is not used, "
                + "and a service that needs a claim for a new VOLUME of it does not start",
            (null, _) when !keeps => $"stays as it is, because it cannot be read: {problem}",
            ({ } newest, { } running) when isNewsOnly && newest.Digest != running.Digest =>
                "has a newer image under this tag, which is not deployed: apply with --pull, or set pull_policy: always",
            _ => null,
        };
        lock (facts)
        {
            if ((isKept ? known : found) is { } description) facts.Images[image] = description;
            if (message is not null) facts.Messages[image] = (message, IsError: false);
        }
    }

    async Task<(ImageDescription? Found, string Problem)> DescribeAsync(ImageQuery query, TimeSpan limit, CancellationToken cancel)
    {
        using var timeout = new CancellationTokenSource(limit, cluster.Store.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancel);
        try
        {
            return (await cluster.DescribeAsync(query, either.Token), "");
        }
        catch (ImageUnavailable absent)
        {
            return (null, absent.Message.TrimEnd('.'));
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return (null, $"its registry did not respond within {limit.TotalSeconds:0} s");
        }
    }

    async Task<SortedDictionary<string, CopyRecord>> CopiesInAsync(string claim, CancellationToken cancel) =>
        CopyRecord.Read((await FindClaimAsync(claim, cancel))?.Annotation(CopyRecord.Annotation) ?? "");

    async Task CopyOnceAsync(LocalFiles files, SortedDictionary<string, CopyRecord> records, CancellationToken cancel)
    {
        // What was copied as a whole is compared as a whole, also when only a part of it is mounted now.
        var mounted = files.Source;
        if (records.Keys.FirstOrDefault(path => path != files.Path && LocalPath.IsBelow(files.Path, path)) is { } outer)
        {
            var inner = files.Path.Length - outer.Length;
            files = files with { Source = files.Source[..^inner], Name = files.Name[..^inner], Path = outer };
        }
        const string TooLarge = "a file over 1 MiB, or a directory over 64 MiB, is copied only once";
        List<FileFacts> unread = [];
        var fingerprint = Fingerprint.Of(disk, files.Source, unread);
        var remedy = $"Copy them in with 'gossip volume cp FILE {application.Namespace}/{files.Claim}:/{files.Path}', "
            + "or deploy every change by adding :ro to all mounts in it";
        if (!records.Keys.Any(path => LocalPath.Overlap(path, files.Path))) await CopyAsync(files, fingerprint, records, cancel);
        else if (fingerprint is null or Fingerprint.Empty) return;
        else if (records.GetValueOrDefault(files.Path).Fingerprint == fingerprint)
        {
            if (await MayHideEditsAsync(files, fingerprint, unread, cancel))
                facts.Messages[mounted] = ($"may have edits that the volume {files.Claim} does not get: {TooLarge}. {remedy}", false);
        }
        else if (await WhyNotDeployedAsync(files, fingerprint, records, cancel) is { } why)
            facts.Messages[mounted] = ($"has files that the volume {files.Claim} does not get: {why}. {remedy}", IsError: false);
    }

    /// <summary>An edit that keeps the length of an unread file leaves the fingerprint as it was.</summary>
    async Task<bool> MayHideEditsAsync(LocalFiles files, string fingerprint, List<FileFacts> unread, CancellationToken cancel)
    {
        if (unread.Count == 0) return false;
        var created = (await FindClaimAsync(files.Claim, cancel))?["metadata"]?["creationTimestamp"]?.ToString();
        if (DateTimeOffset.TryParse(created, CultureInfo.InvariantCulture, out var filledAt)
            && unread.TrueForAll(file => file.ModifiedAt < filledAt.AddSeconds(1))) return false; // the timestamp is rounded down
        try
        {
            // In a new checkout every file looks modified.
            return disk.Describe(files.Source) is not { IsDirectory: true }
                || (await cluster.ReadAsync(application.Namespace, files, cancel))?.Matches(fingerprint, disk, files.Source) != true;
        }
        catch (IOException)
        {
            return true;
        }
    }

    async Task CopyAsync(LocalFiles files, string? fingerprint, SortedDictionary<string, CopyRecord> records, CancellationToken cancel)
    {
        if (fingerprint == Fingerprint.Empty) records[files.Path] = new CopyRecord(fingerprint, "");
        else if (await SendAsync(files, cancel) is { } image) records[files.Path] = new CopyRecord(fingerprint ?? "unknown", image);
    }

    /// <summary>Deploys a changed directory if no service has changed its copy: then it holds settings, and not data.</summary>
    /// <returns>Null if it is deployed.</returns>
    async Task<string?> WhyNotDeployedAsync(
        LocalFiles files, string fingerprint, SortedDictionary<string, CopyRecord> records, CancellationToken cancel)
    {
        const string Once = "a volume is filled only once";
        if (!records.TryGetValue(files.Path, out var sent) || disk.Describe(files.Source) is not { IsDirectory: true }) return Once;
        var claim = await FindClaimAsync(files.Claim, cancel);
        if (claim is null || claim.Annotation(ClaimBinding.NodeAnnotation) == "")
        {
            await CopyAsync(files, fingerprint, records, cancel);
            return null;
        }
        try
        {
            if (await cluster.ReadAsync(application.Namespace, files, cancel) is not { } stored)
                return $"{Once}, unless you use 'gossip apply' and its copy has at most 64 MiB";
            if (!stored.Matches(sent.Fingerprint, disk, files.Source)) stored = stored.WithoutMountPoints(disk, files.Source);
            var isHalfEdited = claim.Annotation(CopyRecord.Editing) == files.Path;
            if (isHalfEdited || !stored.Matches(fingerprint, disk, files.Source))
            {
                // A pod that has not started yet has not made the first copy.
                if (!isHalfEdited && stored.Exists && !stored.Matches(sent.Fingerprint, disk, files.Source))
                    return Fingerprint.Of(stored, StoredDirectory.Root) == sent.Fingerprint
                        ? $"a service writes there, or you edited a file over 1 MiB, so {Once}"
                        : $"a service writes there, so {Once}";

                // Another checkout of a project has only placeholders, such as .gitkeep, where the first one had data.
                var removed = stored.MissingIn(disk, files.Source);
                if (removed.Length > 0 && disk.List(files.Source)!.All(path => Path.GetFileName(path).StartsWith('.'))) return Once;
                facts.Edits.Add(new DirectoryEdit(files, stored, removed));
            }
            records[files.Path] = new CopyRecord(fingerprint, "");
            return null;
        }
        catch (IOException failed)
        {
            return $"its copy cannot be compared now ({failed.Message.TrimEnd('.')})";
        }
    }

    /// <summary>With Docker, a directory that gets :ro still has what was written to it.</summary>
    async Task<bool> MayHideWritesAsync(LocalFiles files, CancellationToken cancel)
    {
        var records = await CopiesInAsync(files.Claim, cancel);
        if (!records.Keys.Any(path => LocalPath.Overlap(path, files.Path))) return false;
        try
        {
            if (await cluster.ReadAsync(application.Namespace, files, cancel) is not { } stored) return true;
            string?[] known = [records.GetValueOrDefault(files.Path).Fingerprint, Fingerprint.Of(disk, files.Source)];
            return stored.Exists && !known.OfType<string>().Any(fingerprint => stored.Matches(fingerprint, disk, files.Source));
        }
        catch (IOException)
        {
            return true;
        }
    }

    async Task<string?> SendAsync(LocalFiles files, CancellationToken cancel)
    {
        var hash = ObjectMeta.HashOf($"{files.Claim} {files.Path} {files.Name}")[..6];
        var name = $"{Target.LabelOf($"{application.Name}-{files.Name}")}-{hash}";
        try
        {
            // The file system's own tables take up to a fifth of a small volume.
            if (needs.Sizes.TryGetValue(files.Claim, out var size) && Fingerprint.SizeOf(disk, files.Source) is var bytes
                && bytes > size * 0.8)
            {
                facts.Messages[files.Source] = (FormattableString.Invariant(
                    $"has {bytes >> 20} MiB, too much for a volume of {size >> 20} MiB: give x-gossip-replicated a larger size"), true);
                return null;
            }
            if (await cluster.SendAsync(files, $"{application.Namespace}/{VolumeSeed.Repositories}/{name}", cancel) is { } image)
                return image;
            facts.Messages[files.Source] = ("has files that only 'gossip apply' can send: use that once, or put them in the image", true);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            facts.Messages[files.Source] =
                ($"cannot be copied to its volume: {failed.Message.TrimEnd('.')}. Apply as a user who may read all of it", IsError: true);
        }
        return null;
    }

    /// <summary>A service that already runs has its files on that node, so a new claim must not tie it to another.</summary>
    async Task FindFirstNodeAsync(string claim, List<string> services, CancellationToken cancel)
    {
        var stored = await FindClaimAsync(claim, cancel);
        var node = stored?.Annotation(ProjectFacts.FirstNode);
        foreach (var service in stored is null ? services : []) node ??= await cluster.NodeOfAsync(application, service, cancel);
        if (node is { Length: > 0 }) facts.FirstNodes[claim] = node;
    }

    /// <summary>Null also for one that is being deleted: the apply then waits, and creates another.</summary>
    async Task<JsonObject?> FindClaimAsync(string claim, CancellationToken cancel) =>
        await cluster.Store.FindAsync(NameOf(claim), cancel) is { } found
        && found["metadata"]?["deletionTimestamp"] is null ? found : null;

    ObjectName NameOf(string claim) => new("PersistentVolumeClaim", application.Namespace, claim);
}
