using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Templates;

namespace Gossip.Node.Workloads;

/// <summary>What <see cref="ContainerOptions.WithFile"/> has declared, and how a pod holds it: see <see cref="InlineFiles"/>.</summary>
sealed class FileList
{
    /// <summary>JSON may escape each byte as six, which still leaves a quarter of an object's 1 MiB for the rest.</summary>
    public const int MaxBytes = 128 << 10;

    /// <summary>Each is a mount.</summary>
    public const int MaxCount = 64;

    const int MaxPathBytes = 1024, MaxNameBytes = 255;
    const int ReadOnly = 0b100_100_100, Executable = 0b101_101_101; // 444 and 555

    static readonly UTF8Encoding Strict = new(false, throwOnInvalidBytes: true);

    readonly SortedDictionary<string, (string Text, bool IsExecutable)> files = new(StringComparer.Ordinal);

    public bool IsEmpty => files.Count == 0;

    /// <summary>A later file replaces an earlier one of the same path.</summary>
    public void Add(string path, string text, bool isExecutable) =>
        files[path.StartsWith("./", StringComparison.Ordinal) ? path[2..] : path] = (text, isExecutable);

    public void WriteTo(JsonObject annotations, JsonObject spec, JsonObject container)
    {
        if (IsEmpty) return;
        JsonArray items = [], mounts = [];
        foreach (var (path, (text, isExecutable)) in files)
        {
            var number = items.Count.ToString(CultureInfo.InvariantCulture);
            var annotation = InlineFiles.AnnotationPrefix + number;
            annotations[annotation] = text;
            items.Add((JsonNode)new JsonObject
            {
                ["path"] = number,
                ["mode"] = isExecutable ? Executable : ReadOnly,
                ["fieldRef"] = new JsonObject { ["fieldPath"] = $"metadata.annotations['{annotation}']" },
            });
            mounts.Add((JsonNode)new JsonObject
            {
                ["name"] = InlineFiles.Volume,
                ["mountPath"] = path.StartsWith('/') ? path : InlineFiles.WorkingDirectory + path,
                ["subPath"] = number,
                ["readOnly"] = true,
            });
        }
        var volume = new JsonObject { ["name"] = InlineFiles.Volume, ["downwardAPI"] = new JsonObject { ["items"] = items } };
        spec["volumes"] = new JsonArray(volume);
        container["volumeMounts"] = mounts;
    }

    public IEnumerable<string> Errors()
    {
        if (files.Count > MaxCount)
        {
            yield return $"{files.Count} files; the limit is {MaxCount}";
            yield break;
        }
        foreach (var (path, (text, _)) in files)
        {
            if (!IsFilePath(path))
                yield return $"'{path}' is not the path of a file, such as job.json or /etc/app/job.json; use '/', and no '..'";
            else if (files.Keys.FirstOrDefault(other => other.StartsWith(path + '/', StringComparison.Ordinal)) is { } below)
                yield return $"'{path}' is a file, so it cannot hold '{below}'; rename one of them";
            if (!IsUnicode(text)) yield return $"the text of '{path}' has half of a surrogate pair; encode binary data as Base64";
            if (PortPlaceholder.IsIn(text)) yield return $"'{path}' cannot hold a free port; pass it as an argument or a variable";
        }
        var bytes = files.Values.Sum(file => (long)Encoding.UTF8.GetByteCount(file.Text));
        if (bytes > MaxBytes) yield return $"the files take {bytes} bytes, and the limit is {MaxBytes}; have the program fetch large data";
    }

    static bool IsFilePath(string path)
    {
        var isWritable = IsUnicode(path) && !path.Any(letter => char.IsControl(letter) || letter == '\\');
        if (!isWritable || Encoding.UTF8.GetByteCount(path) > MaxPathBytes) return false;
        if (path.StartsWith(InlineFiles.WorkingDirectory, StringComparison.Ordinal)) return false;
        var names = path.Split('/').Skip(path.StartsWith('/') ? 1 : 0);
        return names.All(name => name is not ("" or "." or "..") && Encoding.UTF8.GetByteCount(name) <= MaxNameBytes);
    }

    static bool IsUnicode(string text)
    {
        try
        {
            Strict.GetByteCount(text);
            return true;
        }
        catch (EncoderFallbackException)
        {
            return false;
        }
    }
}
