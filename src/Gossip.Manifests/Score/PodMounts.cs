using System.Text;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Score;

/// <summary>Collects the files and volumes of a workload's containers.</summary>
sealed class PodMounts(Workload workload, Scope scope, IFileSystem disk)
{
    /// <summary>What a ConfigMap of 1 MiB holds if all of it is base64.</summary>
    public const int MaxFileBytes = 700 << 10;

    readonly JsonObject configMap = ObjectMeta.New("v1", "ConfigMap", $"{workload.Name}-files");
    readonly Dictionary<string, JsonObject> volumes = [];
    long fileBytes;

    /// <summary>Null if no file needs one.</summary>
    public JsonObject? ConfigMap => PodTemplates.HasContent(configMap) ? configMap : null;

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
        var text = Utf8.IsValid(bytes) && !bytes.Contains((byte)0) && !file["binaryContent"].Exists ? Encoding.UTF8.GetString(bytes) : null;
        if (text is not null && !file["noExpand"].IsTrue) text = scope.ExpandText(file[file["source"].Exists ? "source" : "content"], text);
        var item = new JsonObject { ["key"] = ObjectMeta.HashOf(JsonValue.Create(identity)), ["path"] = "file" };
        if (file["mode"].Exists) item["mode"] = Convert.ToInt32(file["mode"].Text, 8);
        JsonObject volume;
        if (SecretText.Whole(text ?? "") is var (secret, key))
        {
            item["key"] = key;
            volume = new() { ["secret"] = new JsonObject { ["secretName"] = secret, ["items"] = new JsonArray(item) } };
        }
        else if (TryStore(file, item["key"].AsText(), text, bytes))
            volume = new() { ["configMap"] = new JsonObject { ["name"] = $"{workload.Name}-files", ["items"] = new JsonArray(item) } };
        else return null;
        return new JsonObject { ["name"] = Declare("file", volume), ["subPath"] = "file", ["readOnly"] = true };
    }

    bool TryStore(Field file, string key, string? text, byte[] bytes)
    {
        fileBytes += text is null ? bytes.Length : Encoding.UTF8.GetByteCount(text);
        if (SecretText.IsIn(text ?? ""))
            file.Error("mixes a secret with other text: pass it in a variable, or as the whole content of a file, without a line end");
        else if (fileBytes > MaxFileBytes)
            file.Error($"makes the workload's files larger than {MaxFileBytes >> 10} KiB: put it in the image");
        else
        {
            (configMap[text is null ? "binaryData" : "data"] ??= new JsonObject())[key] = text ?? Convert.ToBase64String(bytes);
            return true;
        }
        return false;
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
