using System.Text;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using Gossip.Formats.Compose.Model;
using Gossip.Kubernetes.Manifests;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>A volume with files that are stored in the cluster.</summary>
/// <param name="SubPath">The file or directory to mount; null for the whole volume.</param>
sealed record Carried((string Kind, JsonObject Fields) Source, string? SubPath, string Hash);

/// <summary>Puts secrets, configs and small bind mounts into Secrets and ConfigMaps, so that they reach every node.</summary>
sealed class CarriedFiles(Target target)
{
    const int Readable = 0b100_100_100, Plain = 0b110_100_100, Executable = 0b111_101_101, Permissions = 0b111_111_111;

    /// <summary>A file is a key of its object, and a key, a path and a mode of its volume.</summary>
    const int EntryBytes = 4 * ExpansionBudget.ValueBytes;
    const string UseImage = "put the files in the image, or mount them with 'gossip apply'";

    readonly IFileSystem disk = target.Context.Files;
    readonly Diagnostics diagnostics = target.Diagnostics;
    readonly Dictionary<(string Kind, string Key), string?> stored = []; // their hashes
    readonly ExpansionBudget budget = target.Context.Budget;

    /// <param name="Path">Below the mount.</param>
    /// <param name="IsPrivate">Not for a ConfigMap, which more users may read.</param>
    sealed record File(string Key, string Path, byte[] Content, int? Mode = null, bool IsPrivate = false);

    /// <summary>Whether one object can hold it. What cannot be read counts as fitting, so that <see cref="OfBind"/> reports it.</summary>
    public bool Fits(string source)
    {
        var pending = new Stack<(string Path, int Depth)>([(source, 0)]);
        try
        {
            for (long entries = 1, bytes = 0; pending.TryPop(out var next); entries++)
            {
                if (disk.Describe(next.Path) is not { } facts || facts.IsLink && next.Depth > 0 || next.Depth > ComposeLimits.Depth
                    || entries > ComposeLimits.MountEntries || (bytes += facts.Length) > ComposeLimits.MountBytes) return false;
                foreach (var child in disk.List(next.Path) ?? []) pending.Push((child, next.Depth + 1));
            }
            return true;
        }
        catch (IOException)
        {
            return true;
        }
    }

    /// <param name="mountPoints">Of the mounts inside this one, relative to it.</param>
    public Carried? OfBind(Entry mount, Service service, IEnumerable<string> mountPoints)
    {
        var (source, files) = (mount["source"].Text!, new List<File>());
        var isDirectory = disk.Describe(source)?.IsDirectory == true;
        var entries = 0;
        List<string> directories = [];
        if (!TryCollect(source, isDirectory ? "" : "file", mount, files, ref entries, directories)) return null;

        // An object cannot hold an empty directory, and no runtime can create one in a read-only mount. The inner mount hides this file.
        foreach (var point in mountPoints.Where(point => disk.Describe($"{source}/{point}") is { IsDirectory: true }))
            if (!files.Exists(file => LocalPath.IsBelow(file.Path, point)))
                files.Add(new File($"mount-point.{ObjectMeta.HashOf(point)}", $"{point}/.mount-point", [], Plain));
        WarnOfLost(mount, directories, files);
        var name = $"{service.Name}-{Target.LabelOf(mount["target"].Text!)}-{ObjectMeta.HashOf(mount["target"].Text)[..4]}";
        var isSecret = files.Any(file => file.IsPrivate);
        // At the top of a volume, a program would find links and hidden directories in place of the files.
        var part = !isDirectory ? "file" : files.Count > 0 ? "files" : null;
        var placed = files.Select(file => isDirectory ? file with { Path = $"{part}/{file.Path}" } : file);
        return new Carried(SourceOf(name, isSecret, placed), part, Store(name, isSecret, files, mount));
    }

    /// <param name="kind"><c>secrets</c> or <c>configs</c>.</param>
    public Carried? OfUse(Entry use, string kind)
    {
        var key = use["source"].Text!;
        if (target.Project.Root[kind][key] is not { IsSet: true } resource) return null;
        // A config that is made from a variable may well hold a password.
        var isSecret = kind == "secrets" || resource["environment"].IsSet || HasPrivateFile(resource);
        var (name, dataKey) = (Target.LabelOf(resource["name"].Text!), key.TrimStart('.').PadRight(1, '_'));
        if (!stored.TryGetValue((kind, key), out var hash))
        {
            if (resource["external"].IsTrue)
                diagnostics.Warn(resource["external"], $"needs an object in the namespace {target.Application.Namespace}: "
                    + $"kubectl create {(isSecret ? "secret generic" : "configmap")} {name} --from-file={dataKey}=FILE"
                    + $" -n {target.Application.Namespace}");
            stored[(kind, key)] = hash = resource["external"].IsTrue ? ""
                : ContentOf(resource) is { } content ? Store(name, isSecret, [new File(dataKey, dataKey, content)], resource)
                : null;
        }
        var isScript = resource["file"].Text is { } path && disk.Describe(path)?.IsExecutable == true;
        var mode = (int?)use["mode"].Number & Permissions ?? (isScript ? Executable : Readable);
        return hash is null ? null : new Carried(SourceOf(name, isSecret, [new File(dataKey, dataKey, [], mode)]), dataKey, hash);
    }

    /// <summary>A placeholder file would keep a directory, but the service would see it.</summary>
    void WarnOfLost(Entry mount, List<string> directories, List<File> files)
    {
        var lost = directories.FindAll(directory => !files.Exists(file => file.Path.StartsWith(directory, StringComparison.Ordinal)));
        if (lost.Count == 0) return;
        var more = lost.Count > 1 ? $" and {lost.Count - 1} more" : "";
        diagnostics.Warn(mount, $"is copied without the empty directory {lost[0]}{more}: if the service needs one, put a file in it");
    }

    bool HasPrivateFile(Entry resource) => resource["file"].Text is { } path && disk.Describe(path)?.IsPrivate == true;

    byte[]? ContentOf(Entry resource)
    {
        var (file, variable, content) = (resource["file"], resource["environment"], resource["content"]);
        if (((Entry[])[file, variable, content]).Count(source => source.IsSet) != 1)
            Fail(resource, "needs exactly one source, such as 'file', 'environment' or 'external: true'");
        else if (file.IsSet)
        {
            var (files, entries) = (new List<File>(), 0);
            if (disk.Describe(file.Text!)?.IsDirectory != false) Fail(file, $"names {file.Text}, which is not a file: check the path");
            else if (TryCollect(file.Text!, "file", file, files, ref entries)) return files[0].Content;
        }
        else if ((content.Text ?? target.Project.Variables.GetValueOrDefault(variable.Text!)) is { } text)
        {
            if (variable.IsSet) budget.Spend(ExpansionBudget.SizeOf(text), variable);
            return Encoding.UTF8.GetBytes(text);
        }
        else Fail(variable, $"needs the variable {variable.Text}: set it, or add it to .env");
        return null;
    }

    /// <summary>Links inside a directory are not followed: in a container they would lead to other files.</summary>
    bool TryCollect(string path, string below, Entry at, List<File> files, ref int entries, List<string>? directories = null)
    {
        try
        {
            budget.Spend(EntryBytes + path.Length, at);
            var facts = disk.Describe(path);
            var problem = ++entries > ComposeLimits.MountEntries ? $"has more than {ComposeLimits.MountEntries} entries: {UseImage}"
                : below.Count(c => c == '/') > ComposeLimits.Depth ? $"nests deeper than {ComposeLimits.Depth} levels: {UseImage}"
                : facts is null || facts.IsLink && entries > 1 ? $"contains the link {below}: replace it with a copy"
                : facts.IsDirectory ? null
                : Add(path, below, facts, files, at);
            if (problem is not null) Fail(at, problem);
            else if (facts!.IsDirectory && below.Length > 0) directories?.Add($"{below}/");
            foreach (var child in problem is null && facts!.IsDirectory ? disk.List(path) ?? [] : [])
                if (!TryCollect(child, $"{below}/{Path.GetFileName(child)}".TrimStart('/'), at, files, ref entries, directories))
                    return false;
            return problem is null;
        }
        catch (IOException failed)
        {
            Fail(at, $"cannot be read: {failed.Message}");
            return false;
        }
    }

    /// <returns>The problem, if there is one.</returns>
    string? Add(string path, string below, FileFacts facts, List<File> files, Entry at)
    {
        // Pipes and devices have no length, and reading one might never end.
        var content = facts.Length == 0 ? [] : disk.Read(path, ComposeLimits.MountBytes) ?? [];
        budget.Spend(content.Length, at);
        if (content.Length + files.Sum(file => file.Content.Length) > ComposeLimits.MountBytes)
            return $"is larger than {ComposeLimits.MountBytes >> 10} KiB: {UseImage}";
        var isPrivate = facts.IsPrivate || content.AsSpan().IndexOf("PRIVATE KEY-----"u8) >= 0
            || Path.GetFileName(path).Split('.').Contains("env");
        var key = Names.ConfigKey(below) is null ? below : $"{Target.LabelOf(below)}.{ObjectMeta.HashOf(below)}";
        files.Add(new File(key, below, content, facts.IsExecutable ? Executable : Plain, isPrivate));
        return null;
    }

    /// <returns>A hash of the content.</returns>
    string Store(string name, bool isSecret, IReadOnlyList<File> files, Entry source)
    {
        // JSON escapes some characters with six bytes, so a large text could outgrow its object.
        var isSmall = files.Sum(file => file.Content.Length) < ComposeLimits.MountBytes / 5;
        var byForm = files.ToLookup(file => !isSecret && isSmall && Utf8.IsValid(file.Content) && !file.Content.Contains((byte)0));
        var root = ObjectMeta.New("v1", isSecret ? "Secret" : "ConfigMap", name)
            .Set("data", TextMap(byForm[true].Select(file => (file.Key, (string?)Encoding.UTF8.GetString(file.Content)))))
            .Set(isSecret ? "data" : "binaryData",
                TextMap(byForm[false].Select(file => (file.Key, (string?)Convert.ToBase64String(file.Content)))));
        target.Add(root, source);
        return ObjectMeta.HashOf(root);
    }

    static (string, JsonObject) SourceOf(string name, bool isSecret, IEnumerable<File> files) => (
        isSecret ? "secret" : "configMap",
        Map((isSecret ? "secretName" : "name", name),
            ("items", List(files.Select(file => Map(("key", file.Key), ("path", file.Path), ("mode", file.Mode))))))!);

    Carried? Fail(Entry at, string message)
    {
        diagnostics.Error(at, message);
        return null;
    }
}
