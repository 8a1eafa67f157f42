using System.Formats.Tar;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Formats.Applying;
using Gossip.Formats.Compose.Lookup;

namespace Gossip.Formats.Tests.Compose;

/// <summary>Converts twice as an apply does, and keeps the objects for the next apply.</summary>
sealed class FakeProjectCluster : IProjectCluster, IObjectStore
{
    readonly Dictionary<ObjectName, JsonObject> objects = [];

    public Dictionary<string, ImageDescription> Images { get; } = [];

    public Dictionary<string, string> RunningOn { get; } = [];

    /// <summary>As if the first pod had started.</summary>
    public bool BindsClaims { get; set; } = true;

    public List<string> Sent { get; } = [];

    /// <summary>The files of the claims' volumes, by their paths in them. Null while their node is down.</summary>
    public SortedDictionary<string, string>? Stored { get; set; } = new(StringComparer.Ordinal);

    /// <summary>Further lines of the Compose file.</summary>
    public string Rest { get; set; } = "";

    public bool IsUnattended { get; set; }

    public bool HasIngressNodes { get; set; } = true;

    /// <summary>The objects of other projects.</summary>
    public List<JsonObject> Others { get; } = [];

    public bool ShowsOthers { get; set; } = true;

    public IObjectStore Store => this;

    public TimeProvider Time => TimeProvider.System;

    public static ImageDescription Image(char digit, ImageOrigin origin = ImageOrigin.Registry) =>
        new(origin, $"sha256:{new string(digit, 64)}", [], [], null);

    public Task<Converted> ApplyAsync(string services, params (string Path, string Text)[] others) => ApplyAsync(services, false, others);

    public async Task<Converted> ApplyAsync(string services, bool pull, params (string Path, string Text)[] others)
    {
        var files = new MemoryFiles().Add("compose.yaml", $"services: {{{services}}}\n{Rest}");
        foreach (var (path, text) in others) files.Add(path, text);
        var options = new ApplicationOptions { Environment = new Dictionary<string, string> { ["HOME"] = "/home/ann" } };
        var first = Converted.Of(files, ["compose.yaml"], options, builds: new ImageBuilds(), awaitsFacts: true).Valid();
        var facts = await new ProjectLookup(this, files, first.Conversion.Project!).FindAsync(pull, default);
        var converted = Converted.Of(files, ["compose.yaml"], options, builds: new ImageBuilds(), facts: facts).Valid();
        var project = converted.Conversion.Project!;
        foreach (var manifest in project.Objects)
            objects[project.NameOf(manifest)] = BindsClaims && manifest.Kind == "PersistentVolumeClaim"
                ? manifest.Root.DeepClone().AsObject().WithAnnotation(ClaimBinding.NodeAnnotation, "n1")
                : manifest.Root;
        objects[Inventory.Of(project).StoredAs] = Inventory.Of(project).ToConfigMap();
        return converted;
    }

    public void AnnotateClaims(string key, string value)
    {
        foreach (var (_, claim) in objects.Where(one => one.Key.Kind == "PersistentVolumeClaim")) claim.WithAnnotation(key, value);
    }

    public void DeleteClaim(string name) => Assert.True(objects.Remove(new ObjectName("PersistentVolumeClaim", "app", name)));

    public void ForgetRecord(string key) =>
        objects[new("ConfigMap", "app", "gossip.compose.app")]["data"]!.AsObject().Remove($"record.{key}");

    public Task<bool> HasIngressNodesAsync(CancellationToken cancel) => Task.FromResult(HasIngressNodes);

    public Task<IEnumerable<JsonNode?>?> WorkloadsAsync(string kind, CancellationToken cancel) =>
        Task.FromResult<IEnumerable<JsonNode?>?>(ShowsOthers ? Others.FindAll(root => (string?)root["kind"] == kind) : null);

    public Task<ImageDescription> DescribeAsync(ImageQuery query, CancellationToken cancel) =>
        Images.TryGetValue(query.Image, out var image) && (query.Policy != PullPolicy.Never || image.Origin != ImageOrigin.Registry)
            ? Task.FromResult(image)
            : query.Image == "plain" ? Task.FromResult(Image('0')) : throw new ImageUnavailable("", "the registry is down");

    public Task<string?> NodeOfAsync(Application application, string service, CancellationToken cancel) =>
        Task.FromResult(RunningOn.GetValueOrDefault(service));

    public Task<string?> SendAsync(LocalFiles files, string repository, CancellationToken cancel)
    {
        Sent.Add(files.Name);
        return Task.FromResult<string?>($"sent:{Sent.Count}");
    }

    public Task<StoredDirectory?> ReadAsync(string @namespace, LocalFiles files, CancellationToken cancel)
    {
        var inside = (Stored ?? throw new IOException("its node is down")).Where(file => file.Key.StartsWith($"{files.Path}/")).ToList();
        using var archive = new MemoryStream();
        using (var writer = new TarWriter(archive, leaveOpen: true))
            foreach (var (path, text) in inside)
            {
                var name = $".{path[files.Path.Length..]}";
                writer.WriteEntry(new PaxTarEntry(TarEntryType.Directory, name[..name.LastIndexOf('/')]));
                var content = new MemoryStream(Encoding.UTF8.GetBytes(text));
                writer.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = content });
            }
        archive.Position = 0;
        return Task.FromResult<StoredDirectory?>(inside.Count > 0 ? StoredDirectory.Read(archive) : new StoredDirectory());
    }

    public Task<JsonObject?> FindAsync(ObjectName name, CancellationToken cancel) => Task.FromResult(objects.GetValueOrDefault(name));

    // A lookup only reads.
    public bool Matches(JsonObject present, JsonObject document) => ObjectUpdate.MatchesStored(present, document);

    public Task<IReadOnlyList<Inventory>> InventoriesAsync(string @namespace, CancellationToken cancel) =>
        throw new NotSupportedException();

    public Task<bool> CreateAsync(ObjectName name, JsonObject document, CancellationToken cancel) => throw new NotSupportedException();

    public Task<bool> ReplaceAsync(ObjectName name, JsonObject document, bool hasPrecondition, CancellationToken cancel) =>
        throw new NotSupportedException();

    public Task<Rejection?> CheckCreateAsync(ObjectName name, JsonObject document, JsonObject? @namespace, CancellationToken cancel) =>
        throw new NotSupportedException();

    public Task<Rejection?> CheckDeleteAsync(ObjectName name, CancellationToken cancel) => throw new NotSupportedException();

    public Task<Rejection?> CheckReplaceAsync(ObjectName name, JsonObject document, CancellationToken cancel) =>
        throw new NotSupportedException();

    public Task<bool> DeleteAsync(ObjectName name, CancellationToken cancel) => throw new NotSupportedException();

    public Task<Readiness> ReadinessAsync(ObjectName name, CancellationToken cancel) => throw new NotSupportedException();

    public Task<string> LogAsync(string @namespace, string pod, string container, LogQuery query, CancellationToken cancel) =>
        throw new NotSupportedException();
}
