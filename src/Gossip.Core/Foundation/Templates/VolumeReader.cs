using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Primitives;

namespace Gossip.Core.Templates;

/// <summary>The volumes of a pod template. With a kind that this version does not have, the pod waits: it would run wrong.</summary>
sealed class VolumeReader(TemplateFaults faults)
{
    const int VolumesMax = 256;
    const int SourcesMax = 64;
    const int ItemsMax = 1024;
    const int DefaultMode = 0b110_100_100; // rw-r--r--
    const int ModeMax = 0b111_111_111;

    static readonly string[] HostPathTypes =
        ["", "DirectoryOrCreate", "Directory", "FileOrCreate", "File", "Socket", "CharDevice", "BlockDevice"];

    public ImmutableArray<Volume> Read(JsonElement spec)
    {
        var volumes = ImmutableArray.CreateBuilder<Volume>();
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (item, field) in faults.Items(spec, "volumes", "spec", VolumesMax))
        {
            var name = faults.Name(item, "name", field, Wire.Limits.Label);
            faults.Once(names, name, $"{field}.name");
            volumes.Add(ReadOne(item, name, field));
        }
        return volumes.DrainToImmutable();
    }

    Volume ReadOne(JsonElement item, string name, string path)
    {
        Volume read = new EmptyDirVolume(name, false, null); // what Kubernetes takes a volume without a kind for
        var kinds = 0;
        if (item.ValueKind != JsonValueKind.Object) return read;
        foreach (var member in item.EnumerateObject())
        {
            if (member.Name == "name" || member.Value.ValueKind == JsonValueKind.Null) continue;
            kinds++;
            var (of, field) = (member.Value, $"{path}.{member.Name}");
            read = member.Name switch
            {
                "emptyDir" => ReadEmptyDir(of, name, field),
                "hostPath" => ReadHostPath(of, name, field),
                "nfs" => ReadNfs(of, name, field, []),
                "persistentVolumeClaim" => new ClaimVolume(name, faults.Name(of, "claimName", field, Wire.Limits.Name))
                {
                    ReadOnly = JsonTexts.IsTrue(of, "readOnly"),
                },
                "configMap" => Files(name, Mode(of, "defaultMode", field), [ReadConfig(of, isSecret: false, "name", field)]),
                "secret" => Files(name, Mode(of, "defaultMode", field), [ReadConfig(of, isSecret: true, "secretName", field)]),
                "downwardAPI" => Files(name, Mode(of, "defaultMode", field), ReadFields(of, field)) with { IsProjected = true },
                "projected" => Files(name, Mode(of, "defaultMode", field), ReadProjected(of, field)) with { IsProjected = true },
                "ephemeral" => ReadEphemeral(of, name, field),
                _ => Unsupported(name, field),
            };
        }
        faults.RefuseIf(kinds > 1, path, $"has {kinds} volume types: set only one");
        return read;
    }

    /// <returns>A placeholder, so that its mounts can be checked.</returns>
    EmptyDirVolume Unsupported(string name, string path)
    {
        faults.Obstruct(
            path,
            "is not a supported volume type: use emptyDir, hostPath, nfs, persistentVolumeClaim, ephemeral, configMap, secret, downwardAPI "
            + "or projected");
        return new EmptyDirVolume(name, false, null);
    }

    /// <summary>A claim that lives as long as its pod would get a directory on the pod's node, which is what an emptyDir is.</summary>
    EmptyDirVolume ReadEphemeral(JsonElement of, string name, string path)
    {
        var (claim, field) = (Below(Below(of, "volumeClaimTemplate"), "spec"), $"{path}.volumeClaimTemplate.spec");
        if (JsonTexts.Text(claim, "volumeMode") == "Block" || JsonTexts.Text(Below(claim, "dataSource"), "name") is { Length: > 0 }
            || JsonTexts.Text(Below(claim, "dataSourceRef"), "name") is { Length: > 0 })
            faults.Obstruct(field, "must ask for an empty file system: block volumes and data sources are not supported");
        var requests = Below(Below(claim, "resources"), "requests");
        return new EmptyDirVolume(name, false, Size(requests, "storage", $"{field}.resources.requests"));

        static JsonElement Below(JsonElement parent, string member) => JsonTexts.Member(parent, member, JsonValueKind.Object) ?? default;
    }

    EmptyDirVolume ReadEmptyDir(JsonElement of, string name, string path)
    {
        var medium = JsonTexts.Text(of, "medium");
        if (medium is not (null or "" or "Memory")) faults.Obstruct($"{path}.medium", $"\"{medium}\" is neither Memory nor empty");
        return new EmptyDirVolume(name, medium == "Memory", Size(of, "sizeLimit", path));
    }

    Bytes? Size(JsonElement of, string name, string path)
    {
        if (of.ValueKind != JsonValueKind.Object || !of.TryGetProperty(name, out var size)
            || size.ValueKind is not (JsonValueKind.String or JsonValueKind.Number)) return null;
        if (Quantity.TryReadWhole(JsonTexts.Scalar(size), out var bytes, out var why)) return bytes > 0 ? new Bytes(bytes) : null;
        faults.Refuse($"{path}.{name}", why);
        return null;
    }

    /// <summary>What a PersistentVolume is, by the name of its kind; null for a kind that is not there in this version.</summary>
    public Volume? ReadLasting(string kind, JsonElement of, string name, ImmutableArray<string> options) => kind switch
    {
        "hostPath" => ReadHostPath(of, name, "spec.hostPath"),
        "local" => ReadHostPath(of, name, "spec.local") with { Type = "Directory", IsLocalVolume = true },
        "nfs" => ReadNfs(of, name, "spec.nfs", options),
        _ => null,
    };

    NfsVolume ReadNfs(JsonElement of, string name, string path, ImmutableArray<string> options)
    {
        var (server, at) = (JsonTexts.Text(of, "server") ?? "", JsonTexts.Text(of, "path") ?? "");
        faults.RefuseIf(
            server.Length == 0 || server.StartsWith('-') || server.AsSpan().ContainsAny("/ \t\n\0"), $"{path}.server",
            $"\"{server}\" is not the name or address of a server");
        faults.RefuseIf(!at.StartsWith('/') || at.Contains('\0'), $"{path}.path", $"\"{at}\" is not an absolute path");
        faults.RefuseIf(
            options.Any(option => option.AsSpan().ContainsAny(" \n\0")), "spec.mountOptions", "must not contain white space");
        return new NfsVolume(name, server, at) { Options = options, ReadOnly = JsonTexts.IsTrue(of, "readOnly") };
    }

    HostPathVolume ReadHostPath(JsonElement of, string name, string path)
    {
        var (at, type) = (JsonTexts.Text(of, "path") ?? "", JsonTexts.Text(of, "type") ?? "");
        faults.RefuseIf(
            !at.StartsWith('/') || HasParent(at) || at.Contains('\0'), $"{path}.path", $"\"{at}\" is not an absolute path without \"..\"");
        faults.RefuseIf(
            !HostPathTypes.Contains(type), $"{path}.type", $"\"{type}\" is not one of {string.Join(", ", HostPathTypes.Skip(1))}");
        return new HostPathVolume(name, at, type);
    }

    static FilesVolume Files(string name, int? mode, ImmutableArray<FileSource> sources) =>
        new(name, mode ?? DefaultMode, sources.Any(source => source is TokenSource or ConfigSource { From.IsSecret: true }), sources);

    ConfigSource ReadConfig(JsonElement of, bool isSecret, string nameField, string path)
    {
        var items = ImmutableArray.CreateBuilder<ConfigItem>();
        foreach (var (item, field) in faults.Items(of, "items", path, ItemsMax))
            items.Add(new ConfigItem(faults.Name(item, "key", field, Wire.Limits.Name), FilePath(item, field), Mode(item, "mode", field)));
        return new ConfigSource(
            new ConfigRef(isSecret, faults.Name(of, nameField, path, Wire.Limits.Name), JsonTexts.IsTrue(of, "optional")),
            LastOfEach(items, item => item.Path));
    }

    ImmutableArray<FileSource> ReadFields(JsonElement of, string path)
    {
        var fields = ImmutableArray.CreateBuilder<FileSource>();
        foreach (var (item, field) in faults.Items(of, "items", path, ItemsMax))
        {
            string? fieldPath = null;
            ResourceField? resource = null;
            if (JsonTexts.Member(item, "fieldRef", JsonValueKind.Object) is { } reference)
            {
                fieldPath = JsonTexts.Text(reference, "fieldPath") ?? "";
                faults.RefuseIf(!PodFields.InFiles(fieldPath), $"{field}.fieldRef.fieldPath",
                    $"\"{fieldPath}\" is not supported in downwardAPI volumes");
            }
            else if (JsonTexts.Member(item, "resourceFieldRef", JsonValueKind.Object) is { } amount)
                resource = PodFields.ReadResource(amount, $"{field}.resourceFieldRef", faults, isFile: true);
            else faults.Refuse(field, "must have fieldRef or resourceFieldRef");
            fields.Add(new FieldSource(FilePath(item, field), Mode(item, "mode", field), fieldPath, resource));
        }
        return LastOfEach(fields, source => ((FieldSource)source).Path);
    }

    /// <summary>Of two items with one path, the kubelet writes the later.</summary>
    static ImmutableArray<T> LastOfEach<T>(IEnumerable<T> items, Func<T, string> path) => [.. items.Reverse().DistinctBy(path).Reverse()];

    ImmutableArray<FileSource> ReadProjected(JsonElement of, string path)
    {
        var sources = ImmutableArray.CreateBuilder<FileSource>();
        foreach (var (item, field) in faults.Items(of, "sources", path, SourcesMax))
        {
            if (item.ValueKind != JsonValueKind.Object) continue;
            foreach (var member in item.EnumerateObject())
            {
                if (member.Value.ValueKind == JsonValueKind.Null) continue;
                var at = $"{field}.{member.Name}";
                if (member.Name is "configMap" or "secret") sources.Add(ReadConfig(member.Value, member.Name == "secret", "name", at));
                else if (member.Name == "downwardAPI") sources.AddRange(ReadFields(member.Value, at));
                else if (member.Name == "serviceAccountToken") sources.Add(ReadToken(member.Value, at));
                else faults.Refuse(at, "is not a supported source: use configMap, secret, downwardAPI or serviceAccountToken");
            }
        }
        Distinct(
            sources.SelectMany(source => source switch
            {
                FieldSource field => [field.Path],
                TokenSource token => [token.Path],
                _ => ((ConfigSource)source).Items.Select(item => item.Path),
            }),
            $"{path}.sources");
        return sources.DrainToImmutable();
    }

    TokenSource ReadToken(JsonElement of, string path)
    {
        const int Shortest = 600; // as Kubernetes has it
        var seconds = faults.Number(of, "expirationSeconds", path, Shortest, int.MaxValue);
        return new TokenSource(
            FilePath(of, path), null, JsonTexts.Text(of, "audience") ?? "",
            seconds is { } given ? TimeSpan.FromSeconds(given) : TokenSource.Usual);
    }

    void Distinct(IEnumerable<string> paths, string field)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var path in paths) faults.Once(seen, path, field);
    }

    int? Mode(JsonElement of, string name, string path) => (int?)faults.Number(of, name, path, 0, ModeMax);

    string FilePath(JsonElement item, string field)
    {
        var path = faults.Name(item, "path", field, Wire.Limits.Name);
        faults.RefuseIf(
            path.StartsWith('/') || path.EndsWith('/') || path.Contains("//", StringComparison.Ordinal) || HasParent(path)
                || path.StartsWith("..", StringComparison.Ordinal) || path.Contains('\0'),
            $"{field}.path", $"\"{path}\" is not a relative path without \"..\"");
        return path;
    }

    internal static bool HasParent(string path) => path.Split('/').Contains("..", StringComparer.Ordinal);
}
