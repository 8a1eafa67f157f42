using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Sealing;

namespace Gossip.Cli.Client;

/// <summary>
/// A backup on disk: one JSON document, so that any release finds its format version and kubectl its objects. The array <c>hostApps</c>
/// has the lines that <see cref="IGossipBackup"/> writes: as they are, or in encrypted blocks. Each block begins with the file's random
/// id and its own number, and the last line counts the others, so no block can be dropped, moved or taken from another backup.
/// </summary>
sealed class BackupFile : IDisposable
{
    public const int BlockBytes = 256 << 10;

    const string Field = "hostApps", Purpose = "gossip backup of host apps";
    const int IdBytes = 16, HeadBytes = IdBytes + sizeof(long), MaxElementBytes = 2 << 20;

    readonly FileStream file;
    readonly string path;
    readonly ClusterKey? key;
    bool isLinesOnly;

    BackupFile(FileStream file, string path, ClusterKey? key) => (this.file, this.path, this.key) = (file, path, key);

    public ClusterBackup Objects { get; private set; } = new([]);

    public bool HasHostApps { get; private set; }

    /// <summary>Known once the data of host apps has been read.</summary>
    public bool IsEncrypted { get; private set; }

    /// <summary>How far the file has been read.</summary>
    public long Percent => 100 * file.Position / file.Length;

    /// <param name="blocks">The lines, cut anywhere into pieces of at most <see cref="BlockBytes"/>.</param>
    /// <param name="keyring">Null leaves Secrets and lines readable.</param>
    public static async Task WriteAsync(Stream to, ClusterBackup objects, IAsyncEnumerable<ReadOnlyMemory<byte>> blocks, Keyring? keyring)
    {
        var list = objects.ToJson(keyring, ClusterBackup.FormatWithHostApps);
        to.Write(Encoding.UTF8.GetBytes($"{list[..^1].TrimEnd()},\n  \"{Field}\": [\n"));
        var (id, number, needsComma) = (RandomNumberGenerator.GetBytes(IdBytes), 0L, false);
        await foreach (var block in blocks)
        {
            if (keyring is null) WriteLines(block.Span);
            else WriteBlock(block.Span, keyring);
        }
        to.Write("\n  ]\n}\n"u8);

        void WriteLines(ReadOnlySpan<byte> text)
        {
            foreach (var range in text.Split((byte)'\n'))
            {
                if (!text[range].IsEmpty) WriteElement(text[range]);
                needsComma |= range.End.Value < text.Length;
            }
        }

        void WriteBlock(ReadOnlySpan<byte> text, Keyring keys)
        {
            byte[] block = [.. id, .. new byte[sizeof(long)], .. text];
            BinaryPrimitives.WriteInt64BigEndian(block.AsSpan(IdBytes), number++);
            WriteElement(Encoding.ASCII.GetBytes($"\"{Convert.ToBase64String(SealedBytes.Close(keys, Purpose, block))}\""));
            needsComma = true;
        }

        void WriteElement(ReadOnlySpan<byte> json)
        {
            if (needsComma) to.Write(",\n"u8);
            needsComma = false;
            to.Write(json);
        }
    }

    /// <summary>Reads the objects and decrypts their Secrets. A file of <see cref="IGossipBackup"/> has none.</summary>
    /// <param name="content">If it is open already. The path is then only for messages.</param>
    /// <exception cref="CliFailure">It is not a backup, its format is newer, or the key does not decrypt it.</exception>
    public static BackupFile Open(string path, ClusterKey? key, FileStream? content = null)
    {
        BackupFile? backup = null;
        try
        {
            backup = new BackupFile(content ?? File.OpenRead(path), path, key);
            backup.ReadObjects();
            (var opened, backup) = (backup, null);
            return opened;
        }
        catch (Exception unreadable) when (IsUnreadable(unreadable))
        {
            throw Unreadable(path, unreadable);
        }
        finally
        {
            backup?.Dispose();
        }
    }

    public static bool IsUnreadable(Exception error) =>
        error is IOException or UnauthorizedAccessException or JsonException or InvalidOperationException or InvalidDataException;

    public CliFailure Unreadable(Exception error) => Unreadable(path, error);

    /// <summary>The lines, from the first.</summary>
    public Stream ReadHostApps(Action advanced) => new BlockStream(isLinesOnly ? ReadAll() : ReadElements(), advanced);

    public void Dispose() => file.Dispose();

    static CliFailure Unreadable(string path, Exception error) =>
        new($"cannot read {path} as a backup: {error.Message.TrimEnd('.')}. Nothing was changed.", 2);

    void ReadObjects()
    {
        var (json, list, options) = (new JsonCursor(file), new JsonObject(), new JsonDocumentOptions { AllowDuplicateProperties = false });
        if (json.ReadToken() != JsonTokenType.StartObject) throw new JsonException("it has no list of items");
        while (json.ReadToken() == JsonTokenType.PropertyName)
        {
            var name = json.Name;
            if (!list.TryAdd(name, null)) throw new JsonException($"it has '{name}' twice");
            if (name != Field)
            {
                json.ReadValue();
                list[name] = JsonNode.Parse(json.Raw.Span, documentOptions: options);
                if (name == ClusterBackup.FormatField) ClusterBackup.CheckFormat(path, list[name]);
            }
            else if (json.ReadToken() != JsonTokenType.StartArray) throw new JsonException($"its {Field} is not a list");
            else while (json.ReadValue(MaxElementBytes) != JsonTokenType.EndArray) HasHostApps = true;
        }
        if (list["type"].AsText() == "gossip-backup") isLinesOnly = HasHostApps = true;
        else
        {
            json.ReadToken(); // throws if anything follows
            if (!HasHostApps && list[ClusterBackup.FormatField].AsInteger() == ClusterBackup.FormatWithHostApps)
                throw new JsonException($"its {Field} are missing");
            Objects = ClusterBackup.Of(list, key);
        }
        if (HasHostApps && !file.CanSeek) throw new IOException("the data of host apps is read twice, so save it to a file first");
    }

    IEnumerable<ReadOnlyMemory<byte>> ReadAll()
    {
        file.Position = 0;
        var buffer = new byte[BlockBytes];
        while (file.Read(buffer) is > 0 and var count) yield return buffer.AsMemory(0, count);
    }

    IEnumerable<ReadOnlyMemory<byte>> ReadElements()
    {
        file.Position = 0;
        var json = new JsonCursor(file);
        json.ReadToken();
        while (json.ReadToken() == JsonTokenType.PropertyName && json.Name != Field) json.ReadValue();
        json.ReadToken();
        byte[] id = [], newline = [(byte)'\n'];
        for (var number = 0L; json.ReadValue(MaxElementBytes) is not JsonTokenType.EndArray and var type; number++)
        {
            if (number == 0) IsEncrypted = type == JsonTokenType.String;
            if (IsEncrypted)
            {
                var block = Decrypt(type, json.Raw.Span, number);
                if (number == 0) id = block[..IdBytes];
                if (!block.AsSpan().StartsWith(id) || BinaryPrimitives.ReadInt64BigEndian(block.AsSpan(IdBytes)) != number)
                    throw new InvalidDataException($"block {number + 1} of {Field} is out of place. Use an unedited backup");
                yield return block.AsMemory(HeadBytes);
                continue;
            }
            json.Raw.Span.Replace((byte)'\n', (byte)' '); // an editor may have indented it
            yield return json.Raw;
            yield return newline;
        }
    }

    byte[] Decrypt(JsonTokenType type, ReadOnlySpan<byte> json, long number)
    {
        var reader = new Utf8JsonReader(json);
        return key is not null && type == JsonTokenType.String && reader.Read() && reader.TryGetBytesFromBase64(out var closed)
            && SealedBytes.TryOpen(key.Keyring, Purpose, closed) is { Length: >= HeadBytes } block
            ? block
            : throw new InvalidDataException(number > 0
                ? $"block {number + 1} of {Field} is damaged. Use an unedited backup"
                : "the data of host apps is damaged, or encrypted with another key. Pass the backup's key with --key-file");
    }
}
