using System.Text.Json.Nodes;
using Gossip.Backups;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Formats;
using Gossip.Images.Pushed;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Backups;

/// <summary>The objects of a backup that a restore writes.</summary>
/// <param name="Own">They replace what the cluster has.</param>
/// <param name="Needed">Others may use these too, so they are only created if the cluster lacks them.</param>
/// <param name="Images">Null for all.</param>
sealed record RestoreSelection(IReadOnlyList<JsonObject> Own, IReadOnlySet<JsonObject> Needed, ImageSelection? Images)
{
    public IEnumerable<string> Claims => Own.Where(ClaimDocuments.IsClaim).Select(ClaimDocuments.NameOf);
}

/// <summary>The part of a backup that the user wants back.</summary>
/// <param name="Namespaces">With an application, where to look for it.</param>
/// <param name="Application">As <c>NAME</c> or <c>FORMAT/NAME</c>.</param>
/// <param name="Volumes">Claims whose files are restored without other objects.</param>
/// <param name="Excluded">Namespaces that a restore of everything leaves alone.</param>
sealed record RestoreScope(string[] Namespaces, string? Application, string[] Volumes, string[] Excluded)
{
    /// <summary>The kinds that an object can need by name.</summary>
    static readonly string[] Shared =
    [
        "StorageClass", "PriorityClass", "RuntimeClass", "IngressClass",
        "Secret", "ConfigMap", "ServiceAccount", "PersistentVolumeClaim",
    ];

    /// <summary>Also the data of host apps, the schedule and the addresses.</summary>
    public bool IsWhole => Namespaces.Length == 0 && Application is null && Volumes.Length == 0;

    public override string ToString() => Volumes.Length > 0 ? $"volume {string.Join(", ", Volumes)}"
        : Application is not null ? $"application {Application}"
        : $"namespace {string.Join(", ", Namespaces)}";

    /// <returns>Null if the backup lacks something that the scope names.</returns>
    /// <exception cref="CliFailure">Several applications have the name, or an excluded namespace is unknown.</exception>
    public RestoreSelection? Select(IReadOnlyList<JsonObject> documents)
    {
        if (Volumes.Length > 0)
        {
            var spaces = documents.Where(one => one["kind"].AsText() == NamespaceKind.Kind).ToHashSet();
            return new RestoreSelection([.. documents.Except(spaces)], spaces, new ImageSelection([], []));
        }
        if (IsWhole) return WithoutExcluded(documents);
        Inventory[] inventories =
            [.. documents.Where(one => one["kind"].AsText() == ConfigMapKind.Kind).Select(Inventory.Read).OfType<Inventory>()];
        if (Application is null)
            return Namespaces.All(name => documents.Any(one => SpaceOf(one) == name))
                ? WithNeeds([.. documents.Where(one => Namespaces.Contains(SpaceOf(one)))], documents, inventories, Namespaces)
                : null;
        return Find(inventories) is { } application ? WithNeeds(ObjectsOf(application, documents), documents, inventories, []) : null;
    }

    RestoreSelection WithoutExcluded(IReadOnlyList<JsonObject> documents)
    {
        // A misspelt name would overwrite the namespace that it was to protect.
        if (Excluded.Except(documents.Select(SpaceOf)).FirstOrDefault() is { } unknown)
            throw new CliFailure($"the backup has no namespace {unknown} to exclude: check the name, or leave it out", 2);
        var images = Excluded.Length == 0 ? null : new ImageSelection([], []) { Excluded = Excluded };
        return new RestoreSelection([.. documents.Where(one => !Excluded.Contains(OwnerOf(one)))], new HashSet<JsonObject>(), images);
    }

    Inventory? Find(Inventory[] all) => Array.FindAll(all, one => one.Format is not (FileFormats.Component or FileFormats.Approval)
        && (one.Name == Application || $"{one.Format}/{one.Name}" == Application)
        && (Namespaces.Length == 0 || Namespaces.Contains(one.Namespace))) switch
    {
        [] => null,
        [var only] => only,
        var several => throw new CliFailure($"the backup has several applications named {Application}. Choose one:", 2,
            several.Select(one => $"--application {one.Format}/{one.Name} --namespace {one.Namespace}")),
    };

    /// <summary>An editor can list anything in an inventory, so only what is in its own namespace is replaced.</summary>
    static List<JsonObject> ObjectsOf(Inventory application, IReadOnlyList<JsonObject> documents)
    {
        var previous = new ObjectName(SecretKind.Kind, application.Namespace, $"gossip.previous.{application.Format}.{application.Name}");
        var names = application.Objects.Where(name => name.Namespace == application.Namespace).Append(application.StoredAs).Append(previous)
            .ToHashSet();
        string[] claims = [.. documents.Where(ClaimDocuments.IsClaim).Select(ClaimDocuments.NameOf)];
        var ofSets = documents.Where(one => names.Contains(BackupScope.NameOf(one)))
            .SelectMany(set => ClaimDocuments.MadeBy(set, claims)).SelectMany(ordinal => ordinal).ToHashSet();
        return [.. documents.Where(
            one => names.Contains(BackupScope.NameOf(one)) || ClaimDocuments.IsClaim(one) && ofSets.Contains(ClaimDocuments.NameOf(one)))];
    }

    static RestoreSelection WithNeeds(List<JsonObject> own, IReadOnlyList<JsonObject> documents, Inventory[] all, string[] namespaces)
    {
        var ownNames = own.Select(BackupScope.NameOf).ToHashSet();
        var listed = all.Where(one => ownNames.Contains(one.StoredAs)).SelectMany(one => one.Objects, (one, name) => (one.Namespace, name))
            .ToHashSet();
        // Its objects outside its namespace, if they agree that they are its.
        var outside = documents.Where(one => listed.Contains((one.Label(ObjectMeta.InventoryNamespace), BackupScope.NameOf(one))));
        // An application can span namespaces, but a restore of namespaces stays within them.
        if (namespaces.Length > 0) outside = outside.Where(one => OwnerOf(one).Length == 0 || namespaces.Contains(OwnerOf(one)));
        var chosen = own.Concat(outside).ToHashSet();
        // What is needed can need more, as a claim does its class.
        for (var count = 0; count < chosen.Count;)
        {
            count = chosen.Count;
            chosen.UnionWith(NeededBy([.. chosen], documents));
        }
        return new RestoreSelection(own, chosen.Except(own).ToHashSet(), ImagesOf(chosen, documents, namespaces));
    }

    /// <summary>An editor can name any image. The node checks again, because only it knows the images of deleted namespaces.</summary>
    static ImageSelection ImagesOf(HashSet<JsonObject> chosen, IReadOnlyList<JsonObject> documents, string[] namespaces)
    {
        var spaces = documents.Select(SpaceOf).ToHashSet();
        var repositories =
            from user in chosen
            from repository in TextsOf(user).SelectMany(RepositoriesIn)
            where ImageOwners.PrefixOf(repository) is not { } owner || owner == SpaceOf(user) || !spaces.Contains(owner)
            select repository;
        return new ImageSelection(namespaces, [.. repositories.Distinct()]) { Users = [.. chosen.Select(SpaceOf).Distinct()] };
    }

    static IEnumerable<JsonObject> NeededBy(JsonObject[] users, IReadOnlyList<JsonObject> documents)
    {
        var mentioned = (
            from user in users
            from text in TextsOf(user)
            from space in (string[])[SpaceOf(user), ""]
            select (space, text)).ToHashSet();
        var spaces = users.Select(SpaceOf).ToHashSet();
        var kinds = users.Select(one => (one["apiVersion"].AsText().Split('/')[0], one["kind"].AsText())).ToHashSet();
        var claims = users.Where(ClaimDocuments.IsClaim).Select(ClaimDocuments.NameOf).ToHashSet();
        return documents.Where(one => BackupScope.NameOf(one) switch
        {
            // A claim can name any volume, so the volume has to name the claim.
            { Kind: PersistentVolumeKind.Kind } => claims.Contains($"{OwnerOf(one)}/{one.Below("spec", "claimRef", "name").AsText()}"),
            { Kind: NamespaceKind.Kind } name => spaces.Contains(name.Name),
            { Kind: "CustomResourceDefinition" } =>
                kinds.Contains((one.Below("spec", "group").AsText(), one.Below("spec", "names", "kind").AsText())),
            var name => Shared.Contains(name.Kind) && mentioned.Contains((name.Namespace, name.Name)),
        });
    }

    /// <summary>Of a namespace, its own name.</summary>
    static string SpaceOf(JsonObject document) =>
        BackupScope.NameOf(document) is var name && name.Kind == NamespaceKind.Kind ? name.Name : name.Namespace;

    /// <summary>As <see cref="SpaceOf"/>, but a PersistentVolume belongs to the namespace of its claim.</summary>
    static string OwnerOf(JsonObject document) => BackupScope.NameOf(document) is { Kind: PersistentVolumeKind.Kind, Namespace: "" }
        ? document.Below("spec", "claimRef", "namespace").AsText()
        : SpaceOf(document);

    /// <summary>Every text in the object that could name another.</summary>
    static IEnumerable<string> TextsOf(JsonObject document) => document.Where(field => field.Key is not ("metadata" or "data"))
        .Select(field => field.Value).Append(document.Below("metadata", "annotations")).SelectMany(TextsBelow);

    static IEnumerable<string> TextsBelow(JsonNode? node) => node switch
    {
        JsonObject fields =>
            fields.Where(field => field.Key is not ("labels" or "matchLabels")).SelectMany(field => TextsBelow(field.Value)),
        JsonArray items => items.SelectMany(TextsBelow),
        _ => node.AsText() is { Length: > 0 } text ? [text] : [],
    };

    /// <summary>An annotation names the images that seed volumes, among other text.</summary>
    static IEnumerable<string> RepositoriesIn(string text) => text.Split($"{ImageName.ClusterRegistry}/").Skip(1)
        .Select(rest => string.Concat(rest.TakeWhile(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-' or '/')));
}
