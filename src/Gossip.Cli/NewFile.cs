using System.Text;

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

    public static CliFailure Taken(string option, string path) => new($"{option} {path}: the file already exists; choose another name", 2);
}
