using System.Text.Json.Nodes;
using Gossip.Volumes.Peers;

namespace Gossip.Volumes.Storage;

/// <summary>
/// Copies an image or a directory to a <see cref="VolumeReceiver"/>, in passes. It remembers what it sent, so each pass reads only the
/// source and sends only the differences. After a pass during which nobody wrote, the copy is equal and on disk.
/// </summary>
sealed class VolumeSender(string source, VolumeChannel channel) : IDisposable
{
    readonly ChunkDiff diff = new();
    readonly Dictionary<string, Sent> root = [];

    /// <param name="progress">Takes the length of each chunk that is sent.</param>
    /// <returns>The bytes of files that it sent.</returns>
    /// <exception cref="IOException">The copy is of no use any more.</exception>
    public async Task<long> PassAsync(Action<long> progress, CancellationToken cancel)
    {
        var bytes = 0L;
        await channel.WriteAsync(new JsonObject { [SyncFormat.Pass] = true }, cancel);
        await ChannelStream.CallAsync(channel, stop => ChannelStream.SendAsync(channel, stream =>
        {
            using var parent = FileTrees.OpenParent(VolumeCalls.RealPath(source), out var name);
            using var entry = SourceEntry.Open(parent, name, "") ?? throw new VolumeException($"{source} is gone");
            var pass = new Pass(new BinaryWriter(stream, SyncFormat.Names), diff, sent =>
            {
                bytes += sent;
                progress(sent);
            }, stop);
            pass.Send(entry, "", "", root);
            stream.WriteByte((byte)SyncStep.End);
        }, stop), cancel);
        return bytes;
    }

    /// <summary>Lets <see cref="VolumeReceiver.RunAsync"/> return. The channel stays open.</summary>
    public Task EndAsync(CancellationToken cancel) => channel.WriteAsync(new JsonObject { [SyncFormat.Pass] = false }, cancel);

    public void Dispose() => diff.Dispose();

    /// <summary>One entry, as the receiver has it.</summary>
    /// <param name="first">Of a hard link: the entry that has the data.</param>
    sealed class Sent(uint type, Sent? first)
    {
        public UInt128[] Hashes = [];

        public uint Type => type;
        public Sent? First => first;
        public byte[]? Attributes { get; set; }
        public (long Size, string LinkTarget, (uint, uint) Device) Content { get; set; }
        public Dictionary<string, Sent> Children => field ??= [];
    }

    sealed class Pass(BinaryWriter writer, ChunkDiff diff, Action<long> progress, CancellationToken cancel)
    {
        readonly Dictionary<ulong, (Sent Sent, string Path)> linked = []; // by inode

        public void Send(SourceEntry entry, string name, string path, Dictionary<string, Sent> siblings)
        {
            cancel.ThrowIfCancellationRequested();
            var status = entry.Status;
            var isLinked = status is { IsDirectory: false, Links: > 1 };
            var first = isLinked ? linked.GetValueOrDefault(status.Inode) : default;
            var attributes = SyncFormat.AttributesOf(entry);
            var content = (status.Size, entry.LinkTarget, status.Device);
            var sent = siblings.GetValueOrDefault(name);
            var isSame = sent is not null && sent.Content == content && attributes.AsSpan().SequenceEqual(sent.Attributes);
            var isSpecial = first.Sent is null && entry is { File: null, Directory: null };
            if (sent is not null && (sent.Type != status.Type || sent.First != first.Sent || isSpecial && !isSame))
            {
                Write(SyncStep.Remove, name);
                sent = null;
            }
            var isNew = sent is null;
            sent ??= siblings[name] = new Sent(status.Type, first.Sent);
            (sent.Attributes, sent.Content) = (attributes, content);
            if (isLinked) linked.TryAdd(status.Inode, (sent, path));

            if (entry.Directory is not null) SendDirectory(entry, name, path, sent);
            else if (first.Sent is null && entry.File is not null) SendFile(entry, name, path, sent, isNew || !isSame);
            else if (isNew && isSpecial) SendSpecial(entry, name, attributes);
            else if (isNew)
            {
                Write(SyncStep.HardLink, name);
                writer.Write(first.Path);
            }
        }

        void SendDirectory(SourceEntry directory, string name, string path, Sent sent)
        {
            Write(SyncStep.Enter, name);
            // Removals come first, so that the copy needs no more space than the source.
            foreach (var gone in sent.Children.Keys.Except(directory.Names).ToArray()) Remove(gone);
            foreach (var child in directory.Names)
            {
                using var entry = SourceEntry.Open(directory.Directory!, child, $"{path}/{child}");
                if (entry is null) Remove(child);
                else Send(entry, child, $"{path}/{child}", sent.Children);
            }
            writer.Write((byte)SyncStep.Leave);
            writer.Write(sent.Attributes!);

            void Remove(string child)
            {
                if (sent.Children.Remove(child)) Write(SyncStep.Remove, child);
            }
        }

        void SendFile(SourceEntry file, string name, string path, Sent sent, bool hasChanged)
        {
            if (file.Status.Size > ChunkDiff.MaxFileBytes) throw FileTrees.Error(path, new IOException("it is over the limit of 4 TiB"));
            var isOpen = false;
            if (hasChanged) Open();
            diff.Send(file, ref sent.Hashes, (offset, length, bytes) =>
            {
                Open();
                writer.Write((byte)(bytes is null ? SyncStep.Zero : SyncStep.Write));
                writer.Write(offset);
                writer.Write(length);
                if (bytes is null) return;
                writer.Write(bytes, 0, length);
                progress(length);
            }, cancel);
            if (!isOpen) return;
            writer.Write((byte)SyncStep.Close);
            writer.Write(sent.Attributes!);

            void Open()
            {
                if (isOpen) return;
                isOpen = true;
                Write(SyncStep.Open, name);
                writer.Write(file.Status.Size);
            }
        }

        void SendSpecial(SourceEntry entry, string name, byte[] attributes)
        {
            Write(SyncStep.Special, name);
            writer.Write(entry.Status.Type);
            writer.Write(entry.LinkTarget);
            writer.Write(entry.Status.Device.Major);
            writer.Write(entry.Status.Device.Minor);
            writer.Write(attributes);
        }

        void Write(SyncStep step, string name)
        {
            writer.Write((byte)step);
            writer.Write(name);
        }
    }
}
