using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Formats.Compose.Mapping;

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
        var stored = await cluster.Store.FindAsync(Inventory.Of(application).StoredAs, cancel);
        var record = facts.Record = stored is null ? null : Inventory.Read(stored)?.Record;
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
        foreach (var (claim, services) in needs.NodeClaims) await FindFirstNodeAsync(claim, services, cancel);
        return facts;
    }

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
            (null, null) => $"cannot be read: {problem}. Its HEALTHCHECK is not used, and what it keeps in a new VOLUME ends with its pod, "
                + "until you apply again when it can be read",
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
        var fingerprint = Fingerprint.Of(disk, files.Source);
        if (records.Keys.Any(path => LocalPath.Overlap(path, files.Path)))
        {
            var isNew = !records.Keys.Any(path => LocalPath.IsBelow(files.Path, path));
            var hasChanged = records.TryGetValue(files.Path, out var sent) && sent.Fingerprint != fingerprint;
            if (fingerprint is not (null or Fingerprint.Empty) && (isNew || hasChanged))
                facts.Messages[files.Source] = ($"has files that the volume {files.Claim} does not get: a volume is filled only once. "
                    + "Copy them in with kubectl cp, or deploy every change by adding :ro to all mounts in it", IsError: false);
        }
        else if (fingerprint == Fingerprint.Empty) records[files.Path] = new CopyRecord(fingerprint, "");
        else if (await SendAsync(files, cancel) is { } image) records[files.Path] = new CopyRecord(fingerprint ?? "unknown", image);
    }

    async Task<string?> SendAsync(LocalFiles files, CancellationToken cancel)
    {
        var hash = ObjectMeta.HashOf($"{files.Claim} {files.Path} {files.Name}")[..6];
        var name = $"{Target.LabelOf($"{application.Name}-{files.Name}")}-{hash}";
        try
        {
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
        await cluster.Store.FindAsync(new ObjectName("PersistentVolumeClaim", application.Namespace, claim), cancel) is { } found
        && found["metadata"]?["deletionTimestamp"] is null ? found : null;
}
