using Gossip.Images.Layers;
using Gossip.Volumes.Peers;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Volumes.Storage;

/// <summary>Writes the copy that a <see cref="VolumeSender"/> sends. Nobody else may use it meanwhile.</summary>
sealed class VolumeReceiver
{
    const uint OwnerReadWrite = 0b110_000_000;

    readonly byte[] chunk = new byte[ChunkHasher.ChunkBytes];
    readonly OpenDirectory top;
    readonly string root;
    readonly (uint User, uint Group)? sender;

    VolumeReceiver(OpenDirectory top, string root, (uint, uint)? sender) => (this.top, this.root, this.sender) = (top, root, sender);

    /// <summary>Replaces what is at <paramref name="target"/>, and returns when the sender has ended.</summary>
    /// <param name="sender">Who runs the other node. Without root, that user's files become this user's.</param>
    public static async Task RunAsync(VolumeChannel channel, string target, (uint User, uint Group)? sender, CancellationToken cancel)
    {
        using var top = FileTrees.OpenParent(target, out var root);
        FileTrees.Remove(top, root);
        var receiver = new VolumeReceiver(top, root, Environment.IsPrivilegedProcess ? null : sender);
        while ((bool?)(await channel.ReadAsync(cancel))[SyncFormat.Pass] == true)
        {
            await ChannelStream.ReceiveAsync(channel, stream =>
            {
                receiver.ReceiveEntries(new BinaryReader(stream, SyncFormat.Names), top, null);
                if (File.Exists(target)) FileCalls.Sync(target);
                else top.SyncFileSystem();
            }, cancel);
            await channel.WriteAsync([], cancel);
        }
    }

    /// <param name="path">Null for the directory that has the copy itself.</param>
    void ReceiveEntries(BinaryReader reader, OpenDirectory directory, string? path)
    {
        while ((SyncStep)reader.ReadByte() is not (SyncStep.End or SyncStep.Leave) and var step)
        {
            var sent = reader.ReadString();
            var (name, its) = path is null ? (root, "") : (sent, $"{path}/{sent}");
            try
            {
                ReceiveEntry(reader, step, directory, name, its);
            }
            catch (Exception error) when (error is IOException and not VolumeException or UnauthorizedAccessException)
            {
                throw FileTrees.Error(its, error);
            }
        }
    }

    void ReceiveEntry(BinaryReader reader, SyncStep step, OpenDirectory directory, string name, string path)
    {
        switch (step)
        {
            case SyncStep.Remove:
                FileTrees.Remove(directory, name);
                return;
            case SyncStep.HardLink:
                directory.CreateHardLink(name, top, root + reader.ReadString());
                return;
            case SyncStep.Enter:
                if (directory.Status(name) is null) directory.CreateDirectory(name);
                directory.SetMode(name, FileTrees.OwnerAll);
                using (var inner = directory.Open(name)) ReceiveEntries(reader, inner, path);
                break;
            case SyncStep.Open:
                using (var file = OpenForWriting(directory, name)) ReceiveChunks(reader, file);
                break;
            case SyncStep.Special:
                var (type, target, device) = (reader.ReadUInt32(), reader.ReadString(), (reader.ReadUInt32(), reader.ReadUInt32()));
                if (type == FileStatus.Symlink) directory.CreateSymlink(name, target);
                else directory.CreateNode(name, type, device);
                Apply(SyncFormat.ReadAttributes(reader), directory, name, hasMode: type != FileStatus.Symlink);
                return;
            default:
                throw new VolumeException($"the other node sent the unknown step {step}: upgrade this one");
        }
        Apply(SyncFormat.ReadAttributes(reader), directory, name, hasMode: true);
    }

    static SafeFileHandle OpenForWriting(OpenDirectory directory, string name)
    {
        if (directory.Status(name) is null) return directory.CreateFile(name);
        directory.SetMode(name, OwnerReadWrite);
        return directory.OpenRegular(name, writes: true, out _) ?? throw new IOException("it is not a file");
    }

    void ReceiveChunks(BinaryReader reader, SafeFileHandle file)
    {
        RandomAccess.SetLength(file, reader.ReadInt64());
        while ((SyncStep)reader.ReadByte() is not SyncStep.Close and var step)
        {
            var offset = reader.ReadInt64();
            var bytes = chunk.AsSpan(0, reader.ReadInt32());
            if (step == SyncStep.Write) reader.BaseStream.ReadExactly(bytes);
            else if (FileCalls.TryPunchHole(file, offset, bytes.Length)) continue;
            else bytes.Clear();
            RandomAccess.Write(file, bytes, offset);
        }
    }

    /// <summary>The owner comes first, because changing it clears capabilities and the setuid bit.</summary>
    void Apply(Attributes attributes, OpenDirectory directory, string name, bool hasMode)
    {
        try
        {
            directory.SetOwner(
                name, attributes.User == sender?.User ? FileCalls.User() : attributes.User,
                attributes.Group == sender?.Group ? FileCalls.Group() : attributes.Group);
        }
        catch (IOException error) when (!Environment.IsPrivilegedProcess)
        {
            throw new IOException($"{error.Message}. Choose a node that runs as root");
        }
        foreach (var (old, _) in FileTrees.ExtendedAttributes(directory, name)) directory.RemoveAttribute(name, old);
        foreach (var (attribute, value) in attributes.Extended)
            if (!directory.TrySetAttribute(name, attribute, value))
                throw new IOException($"the target's file system cannot keep the extended attribute {TarEntry.Show(attribute)}");
        if (hasMode) directory.SetMode(name, attributes.Mode);
        directory.SetTime(name, attributes.Modified);
    }
}
