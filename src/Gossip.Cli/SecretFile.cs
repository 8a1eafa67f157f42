using System.Text;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli;

/// <summary>Files with secrets, which only their user may be able to open.</summary>
static class SecretFile
{
    const UnixFileMode Others = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    /// <summary>Room for more than 100,000 tokens.</summary>
    const int MaxBytes = 16 << 20;

    /// <param name="source">What an error calls it.</param>
    /// <param name="because">Why others must not open it.</param>
    /// <exception cref="CliFailure">It cannot be read, or others can read it too.</exception>
    public static string ReadAll(string file, string source, string because)
    {
        try
        {
            if (!OperatingSystem.IsWindows() && File.GetUnixFileMode(file) is var mode && (mode & Others) != 0)
                throw new CliFailure(
                    $"{source}: other users can open it (mode {Convert.ToString((int)mode, 8)}), and {because}. "
                    + $"Run: chmod 600 {Display.ShellWord.Quote(file)}", 2);
            using var stream = File.OpenRead(file);
            return Read(stream, source);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CliFailure($"{source}: {unreadable.Message}", 2);
        }
    }

    /// <summary>Writes a file with mode 0600. After a power cut it has the old text or the new one.</summary>
    public static void Replace(string file, string text)
    {
        var temporary = $"{file}.{Environment.ProcessId}";
        using (var stream = OwnerOnly.Open(temporary, FileMode.Create, FileAccess.Write, FileShare.None))
        {
            stream.Write(Encoding.UTF8.GetBytes(text));
            stream.Flush(flushToDisk: true);
        }
        File.Move(temporary, file, overwrite: true);
    }

    /// <summary>Text in UTF-8, UTF-16 or UTF-32.</summary>
    /// <exception cref="CliFailure">It is too long, or not text.</exception>
    public static string Read(Stream stream, string source)
    {
        using var bytes = new MemoryStream();
        var chunk = new byte[4096];
        while (stream.Read(chunk) is > 0 and var count)
        {
            bytes.Write(chunk, 0, count);
            if (bytes.Length > MaxBytes) throw new CliFailure($"{source} is larger than {MaxBytes >> 20} MiB", 2);
        }
        try
        {
            return TextEncodings.Decode(bytes.ToArray());
        }
        catch (DecoderFallbackException)
        {
            throw new CliFailure($"{source} is not text in UTF-8, UTF-16 or UTF-32", 2);
        }
    }
}
