using System.Text;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using Gossip.Core.Pods.Configuration;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Score;

/// <summary>Collects the files and volumes of a workload's containers.</summary>
sealed class PodMounts(Workload workload, Scope scope, IFileSystem disk, ExpansionBudget budget)
{
    /// <summary>What a ConfigMap of 1 MiB holds if all of it is base64.</summary>
    public const int MaxFileBytes = 700 << 10;

    /// <summary>Of one file: 30 secrets, and the text around them.</summary>
    const int MaxParts = 61;

    const string WholeFile = "file";

    readonly JsonObject configMap = ObjectMeta.New("v1", "ConfigMap", $"{workload.Name}-files");
    readonly Dictionary<string, JsonObject> volumes = [];
    long fileBytes;

    /// <summary>Null if no file needs one.</summary>
    public JsonObject? ConfigMap => PodTemplates.HasContent(configMap) ? configMap : null;

    /// <summary>The volumes for <see cref="FilesResolver.JoinAnnotation"/>.</summary>
    public SortedSet<string> Joined { get; } = new(StringComparer.Ordinal);

    public bool HasClaim => volumes.Values.Any(volume => volume.ContainsKey("persistentVolumeClaim"));

    public JsonArray Volumes() => new([.. volumes.OrderBy(volume => volume.Key, StringComparer.Ordinal).Select(volume => volume.Value)]);

    /// <summary>A container's <c>volumeMounts</c>. A directory comes before what is mounted in it.</summary>
    public JsonArray Add(Field container)
    {
        var mounts = new SortedDictionary<string, JsonObject>(StringComparer.Ordinal);
        foreach (var volume in container["volumes"].Children) Mount(volume, _ => MountVolume(volume));
        foreach (var file in container["files"].Children) Mount(file, target => MountFile(file, $"{container.Name}:{target}"));
        return new JsonArray([.. mounts.Values]);

        void Mount(Field entry, Func<string, JsonObject?> make)
        {
            var (isListed, written) = (entry.Name.Length == 0, entry["target"]);
            var target = isListed ? written.Text : entry.Name;
            if (isListed != written.Exists) written.Error(isListed ? "is missing: add it" : "repeats the key above it: remove it");
            else if (!target.StartsWith('/')) entry.Error($"'{target}' is not an absolute path: start it with /");
            else if (mounts.ContainsKey(target)) entry.Error($"{target} is mounted twice: remove one");
            else if (make(target) is { } mount)
            {
                mount["mountPath"] = target;
                mounts[target] = mount;
            }
        }
    }

    JsonObject? MountVolume(Field volume)
    {
        var source = volume["source"];
        var value = Placeholders.Parse(source.Text) is [{ IsPlaceholder: true, Steps: ["resources", _] } resource]
            ? scope.Find(source, resource with { Text = $"{resource.Text}.source" })
            : scope.Expand(source);
        if (value is null && source.Diagnostics.Errors.Count > 0) return null;
        if (value is JsonValue && Names.Subdomain(value.AsText()) is null)
            value = new JsonObject { ["persistentVolumeClaim"] = new JsonObject { ["claimName"] = value } };
        if (value is not JsonObject found || (source with { Value = found }).Descendants.Any(each => SecretText.IsIn(each.Text)))
        {
            source.Error("is no volume: write ${resources.NAME} for a resource of the type volume, or the name of a claim");
            return null;
        }
        var mount = new JsonObject { ["name"] = Declare("volume", found) };
        if (volume["path"].Text.Trim('/') is { Length: > 0 } path) mount["subPath"] = path;
        if (volume["readOnly"].IsTrue) mount["readOnly"] = true;
        return mount;
    }

    JsonObject? MountFile(Field file, string identity)
    {
        if (fileBytes > MaxFileBytes || Read(file) is not { } bytes) return null;
        budget.Spend(bytes.Length, file);
        var text = Utf8.IsValid(bytes) && !bytes.Contains((byte)0) && !file["binaryContent"].Exists ? Encoding.UTF8.GetString(bytes) : null;
        if (text is not null && !file["noExpand"].IsTrue) text = scope.ExpandText(file[file["source"].Exists ? "source" : "content"], text);
        string?[] parts = SecretText.IsIn(text ?? "") ? [.. SecretText.Split(text!).Take(MaxParts + 1)] : [text];
        fileBytes += text is null ? bytes.Length : Encoding.UTF8.GetByteCount(text);
        if (fileBytes > MaxFileBytes || parts.Length > MaxParts)
        {
            file.Error($"is over the limit of {MaxFileBytes >> 10} KiB for a workload's files, or of {MaxParts / 2} secrets in one file");
            return null;
        }
        // A file with a secret in its text is stored in parts, which the pod's node joins.
        var (key, isJoined) = (ObjectMeta.HashOf(JsonValue.Create(identity)), parts.Length > 1);
        var sources = parts.Select((part, i) => Source(part, bytes, $"{key}-{i}", isJoined ? $"{i:D3}" : WholeFile));
        var projected = new JsonObject { ["sources"] = new JsonArray([.. sources]) };
        if (file["mode"].Exists) projected["defaultMode"] = InputTypes.Number(Convert.ToInt32(file["mode"].Text, 8));
        var name = Declare("file", new JsonObject { ["projected"] = projected });
        if (isJoined) Joined.Add(name);
        return new JsonObject { ["name"] = name, ["subPath"] = isJoined ? FilesResolver.JoinedFile : WholeFile, ["readOnly"] = true };
    }

    /// <summary>A source of a projected volume: the key of a Secret, or one that is added to the ConfigMap.</summary>
    /// <param name="text">Null for a binary file.</param>
    JsonObject Source(string? text, byte[] bytes, string key, string path)
    {
        if (SecretText.Whole(text ?? "") is var (secret, secretKey)) return Of("secret", secret, secretKey);
        (configMap[text is null ? "binaryData" : "data"] ??= new JsonObject())[key] = text ?? Convert.ToBase64String(bytes);
        return Of("configMap", configMap.Below("metadata", "name").AsText(), key);

        JsonObject Of(string kind, string name, string item) => new()
        {
            [kind] = new JsonObject { ["name"] = name, ["items"] = new JsonArray(new JsonObject { ["key"] = item, ["path"] = path }) },
        };
    }

    byte[]? Read(Field file)
    {
        var (content, binary, source) = (file["content"], file["binaryContent"], file["source"]);
        if (new[] { content, binary, source }.Count(each => each.Exists) != 1)
        {
            file.Error("must have exactly one of content, binaryContent and source");
            return null;
        }
        if (!source.Exists) return content.Exists ? Encoding.UTF8.GetBytes(content.Text) : Base64.TryRead(binary.Text);
        var path = Path.Combine(file.Document.File.Directory, source.Text);
        try
        {
            var bytes = disk.Read(path, MaxFileBytes);
            if (bytes is { Length: <= MaxFileBytes }) return bytes;
            source.Error(bytes is null
                ? $"{path} is not a file: check the path"
                : $"is larger than {MaxFileBytes >> 10} KiB: put it in the image");
        }
        catch (IOException failed)
        {
            source.Error($"cannot be read: {failed.Message}");
        }
        return null;
    }

    /// <summary>Containers that mount the same source get one volume.</summary>
    string Declare(string kind, JsonObject source)
    {
        var name = $"{kind}-{ObjectMeta.HashOf(source)[..8]}";
        source["name"] = name;
        volumes[name] = source;
        return name;
    }
}
