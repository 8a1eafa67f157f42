using System.Collections.Concurrent;
using System.Globalization;
using Docker.DotNet.Models;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Message = Docker.DotNet.Models.Message;

namespace Gossip.Runtimes.Docker;

/// <summary>
/// Removes images that this node pulled and nothing uses when the engine's disk fills, least recently used first. The thresholds are
/// those of the kubelet's image garbage collection.
/// </summary>
sealed class ImageCollector(
    DockerRuntimeOptions options, string root, Engine engine, EngineDisks disks, ConcurrentDictionary<PodRun, DockerPod> pods,
    RuntimeNews reports, CancellationToken stop)
{
    const int HighPercent = 85, LowPercent = 80;

    /// <summary>Keeps an image while its pod is being replaced. It does not apply when pods are about to be evicted.</summary>
    static readonly TimeSpan MinUnused = TimeSpan.FromMinutes(2);

    static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(60);

    readonly PulledImages pulled = new(root, reports);
    readonly PrivateImages access = new(root);
    readonly ConcurrentDictionary<ulong, int> pulls = new(); // how many of ours are in progress, by NodeImages.IdOf
    readonly Lock following = new();
    readonly SemaphoreSlim collecting = new(1);
    Task events = Task.CompletedTask;
    string lastError = "";

    /// <summary>Ends when the runtime is disposed.</summary>
    public Task Running { get; private set; } = Task.CompletedTask;

    public void Start()
    {
        pulled.Load();
        FollowEvents();
        Running = Task.Run(async () =>
        {
            using var timer = new PeriodicTimer(Interval);
            while (await timer.WaitForNextTickAsync(stop).ConfigureAwait(false)) await CollectAsync().ConfigureAwait(false);
        });
    }

    /// <summary>Whether a pod may run an image that the engine has, without showing that it could pull it.</summary>
    /// <param name="credentials">Those of the pod for the image's registry.</param>
    public bool IsOpenTo(ImageInspectResponse image, PodRun? run, string @namespace, IEnumerable<RegistryCredential> credentials)
    {
        // The engine lists an image just before its pull is recorded.
        var isArriving = NamesOf(image.RepoTags, image.RepoDigests).Any(name => pulls.GetValueOrDefault(NodeImages.IdOf(name)) > 0);
        var isRecorded = access.IsRecorded(image.ID);
        if (!isRecorded && !isArriving && pulled.Find(image.ID) is null) return true; // the machine's owner put it there
        // A restart needs no registry. Nor does a rollout of an image that was pulled before credentials were recorded.
        return access.Admits(image.ID, credentials) || pods.Values.Any(pod =>
            (pod.Launch.Pod == run || (!isRecorded && pod.Launch.Namespace == @namespace))
            && pod.Containers().Any(container => container.Image == image.ID));
    }

    /// <summary>The id of the image to which a pull of this node gave that name; null if there is none.</summary>
    public string? FindPulled(string name)
    {
        var wanted = NodeImages.IdOf(name);
        return pulled.All().Find(image => image.Names.Any(own => NodeImages.IdOf(own) == wanted))?.Id;
    }

    /// <summary>Runs a pull, and records the image if the pull brought it to the engine.</summary>
    /// <param name="pull">Also returns who may use the image from now on: see <see cref="PrivateImages.Add"/>.</param>
    public async Task<ImageInspectResponse> RecordAsync(
        string name, Func<Task<(ImageInspectResponse, RegistryCredential?[])>> pull, CancellationToken cancel)
    {
        var key = NodeImages.IdOf(name);
        pulls.AddOrUpdate(key, 1, (_, count) => count + 1);
        try
        {
            var all = new ImagesListParameters { All = true };
            var before = await engine.AskAsync(token => engine.Client.Images.ListImagesAsync(all, token), cancel).ConfigureAwait(false);
            var (image, accepted) = await pull().ConfigureAwait(false);
            var old = before.FirstOrDefault(one => one.ID == image.ID);
            var names = NamesOf(image.RepoTags, image.RepoDigests).Except(NamesOf(old?.RepoTags, old?.RepoDigests), StringComparer.Ordinal);
            pulled.Add(image.ID, names, wasPresent: old is not null);
            if (pulled.Find(image.ID) is not null || access.IsRecorded(image.ID)) access.Add(image.ID, accepted);
            FollowEvents();
            return image;
        }
        finally
        {
            pulls.AddOrUpdate(key, 0, (_, count) => count - 1);
        }
    }

    /// <summary>One collection at a time. While the disk has room it makes no request.</summary>
    public async Task CollectAsync()
    {
        await collecting.WaitAsync(stop).ConfigureAwait(false);
        foreach (var container in pods.Values.SelectMany(pod => pod.Containers())) pulled.MarkUsed(container.Image);
        try
        {
            await disks.LocateAsync(stop).ConfigureAwait(false);
            if (pulled.All() is not { Count: > 0 } images) return;
            FollowEvents();
            await Engine.WithTimeoutAsync(token => FreeAsync(images, token), RequestTimeout, null, stop).ConfigureAwait(false);
        }
        catch (Exception error) when (error is EngineFault or IOException or UnauthorizedAccessException)
        {
            Warn(options.Name, error.Message);
        }
        finally
        {
            pulled.Save();
            collecting.Release();
        }
    }

    /// <returns>How many were removed.</returns>
    async Task<int> FreeAsync(List<PulledImage> images, CancellationToken cancel)
    {
        var (disk, removed) = (disks.MeasureImages(), 0);
        if (UsedPercent(disk) < HighPercent) return 0;
        if ((options.Images is { } store ? store.OfSleepers() : []) is not { } sleeping) return 0;
        HashSet<string>? used = null;
        foreach (var image in images)
        {
            if (!disk.IsLow && DateTimeOffset.UtcNow - image.UsedAt < MinUnused) continue;
            used ??= [.. (await engine.ListAsync([], cancel).ConfigureAwait(false)).Select(container => container.ImageID)];
            if (used.Contains(image.Id) || !await TryRemoveAsync(image, sleeping, cancel).ConfigureAwait(false)) continue;
            removed++;
            disk = disks.MeasureImages();
            if (UsedPercent(disk) <= LowPercent) break;
        }
        return removed;
    }

    async Task<bool> TryRemoveAsync(PulledImage image, IEnumerable<SleepingImage> sleeping, CancellationToken cancel)
    {
        var found = await engine.FindImageAsync(image.Id, cancel).ConfigureAwait(false);
        var names = NamesOf(found?.RepoTags, found?.RepoDigests);
        if (found is null || names.Except(image.Names, StringComparer.Ordinal).Any())
        {
            pulled.Remove(image.Id); // it is gone, or someone gave it a name of their own
            return false;
        }
        var wanted = pods.Values.SelectMany(pod => pod.Launch.Template.AllContainers).Select(spec => NodeImages.IdOf(spec.Image));
        if (wanted.Intersect(names.Select(NodeImages.IdOf)).Any() || pulled.Find(image.Id) is null) return false;
        // An image whose tag has moved may have no name any more, and is found by the digest that we recorded.
        if (sleeping.Any(needed => (needed.Digest is null ? names : [.. image.Names]).Exists(name => IsNameOf(needed, name)))) return false;
        try
        {
            // Without force, an image with several names can only be removed name by name.
            foreach (var name in names.Count > 1 ? names.Append(image.Id) : [image.Id])
                await engine.RemoveImageAsync(name, cancel).ConfigureAwait(false);
        }
        catch (EngineFault error) when (!error.IsSilence)
        {
            if (!error.IsConflict) Warn(image.Id, error.Message);
            return false;
        }
        pulled.Remove(image.Id);
        access.Remove(image.Id);
        reports.Note(NoteLevel.Information, "ImageRemoved", names.FirstOrDefault(image.Id), "it was unused, and the disk is nearly full");
        return true;
    }

    static bool IsNameOf(SleepingImage needed, string name) => needed.Digest is { } digest
        ? name.EndsWith($"@{digest}", StringComparison.Ordinal)
        : NodeImages.IdOf(needed.Name) == NodeImages.IdOf(name);

    /// <summary>An image that someone else loads, pulls or tags after our pull becomes theirs.</summary>
    void FollowEvents()
    {
        lock (following)
        {
            if (!events.IsCompleted || pulled.All() is not { Count: > 0 } images) return;
            var since = images.Min(image => image.PulledAt).ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
            Dictionary<string, IDictionary<string, bool>> filters = [];
            filters["type"] = new Dictionary<string, bool> { ["image"] = true };
            events = engine.FollowEventsAsync(since, filters, message => _ = OnEventAsync(message), stop)
                .ContinueWith(ended => ended.Exception, TaskScheduler.Default); // the next collection connects again
        }
    }

    async Task OnEventAsync(Message message)
    {
        if (message.Action is not ("load" or "loadfromarchive" or "import" or "pull" or "tag")) return; // the second is Podman's
        if (message.Actor?.ID is not { Length: > 0 } subject) return;
        try
        {
            if (await engine.FindImageAsync(subject, stop).ConfigureAwait(false) is not { } found) return;
            if (NamesOf(found.RepoTags, found.RepoDigests).Any(name => pulls.GetValueOrDefault(NodeImages.IdOf(name)) > 0)) return;
            var at = DateTimeOffset.UnixEpoch.AddTicks((message.TimeNano ?? 0) / TimeSpan.NanosecondsPerTick);
            if (pulled.Find(found.ID) is { } image && at > image.PulledAt) pulled.Remove(image.Id);
        }
        catch (Exception error) when (error is EngineFault or OperationCanceledException or ObjectDisposedException)
        {
            // The engine is down, or the node is stopping. The event is requested again with the next connection.
        }
    }

    void Warn(string subject, string message)
    {
        if (message != lastError) reports.Note(NoteLevel.Warning, "ImageCollectionFailed", subject, message);
        lastError = message;
    }

    static double UsedPercent(DiskRoom disk) => disk.Size.Value == 0 ? 0 : 100 - (100.0 * disk.Free.Value / disk.Size.Value);

    /// <summary>Before API 1.43, an image without names is listed with the placeholder <c>&lt;none&gt;</c>.</summary>
    static List<string> NamesOf(IList<string>? tags, IList<string>? digests) =>
        [.. (tags ?? []).Concat(digests ?? []).Where(name => !name.StartsWith("<none>", StringComparison.Ordinal))];
}
