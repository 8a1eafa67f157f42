using System.Text;
using Gossip.Node.Store;

namespace Gossip.Cli;

/// <summary>Files that a verb writes for its user alone, and never over another.</summary>
static class NewFile
{
    /// <param name="option">By which the user named the file.</param>
    /// <exception cref="CliFailure">There is such a file, or it cannot be written.</exception>
    public static void Write(string option, string path, string text)
    {
        try
        {
            using var file = OwnerOnly.Open(path, FileMode.CreateNew, FileAccess.Write, FileShare.None);
            file.Write(Encoding.UTF8.GetBytes(text));
        }
        catch (IOException) when (File.Exists(path) || new FileInfo(path).LinkTarget is not null)
        {
            throw Taken(option, path);
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            throw new CliFailure($"{option} {path}: {unwritable.Message}");
        }
    }

    /// <summary>Like <see cref="Write"/>, for content that takes long. The file gets its name only once it is complete.</summary>
    public static async Task WriteAsync(string option, string path, Func<Stream, Task> write)
    {
        var partial = Path.Join(Path.GetDirectoryName(path), $"gossip-{Guid.NewGuid():N}.partial");
        try
        {
            await using (var file = OwnerOnly.Open(partial, FileMode.CreateNew, FileAccess.Write, FileShare.None))
            {
                await write(file);
                file.Flush();
                Posix.Sync(file.SafeFileHandle);
            }
            File.Move(partial, path, overwrite: false);
        }
        catch (IOException) when (File.Exists(path) || new FileInfo(path).LinkTarget is not null)
        {
            throw Taken(option, path);
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            throw new CliFailure($"{option} {path}: {unwritable.Message.Replace(partial, path, StringComparison.Ordinal)}");
        }
        finally
        {
            if (File.Exists(partial)) File.Delete(partial);
        }
    }

    public static CliFailure Taken(string option, string path) => new($"{option} {path}: the file already exists; choose another name", 2);
}
