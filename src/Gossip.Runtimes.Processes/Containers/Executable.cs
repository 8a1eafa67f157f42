using System.Text;

namespace Gossip.Runtimes.Processes.Containers;

/// <summary>Finds a pod's command in the pod's PATH as execvp(3) does, but says what is wrong before anything was started.</summary>
static class Executable
{
    public const string NotExecutable = "is not executable; run chmod +x on it, or pass executable: true to WithFile";
    public const string NoInterpreter = "which does not exist; install it, or correct the #! line and its line ending";

    /// <summary>The kernel reads no more of a script's first line (BINPRM_BUF_SIZE).</summary>
    const int MaxFirstLine = 256;

    /// <exception cref="StartError">127 when there is no such file, 126 when it cannot be executed.</exception>
    public static string Find(string command, string searchPath, string workingDirectory)
    {
        var path = Locate(command, searchPath, workingDirectory);
        if (InterpreterOf(path) is { Length: > 0 } interpreter && !File.Exists(Path.Combine(workingDirectory, interpreter)))
            throw new StartError(StartError.NotUsable, $"'{command}' needs the interpreter '{interpreter}', {NoInterpreter}");
        return path;
    }

    /// <summary>Errors name the command as it was given, because a pod's status has no room for the working directory.</summary>
    static string Locate(string command, string searchPath, string workingDirectory)
    {
        if (command.Length == 0 || command.Contains('\0'))
            throw new StartError(StartError.Invalid, "command: the name of the program is empty or contains a zero byte");
        if (command.Contains('/'))
        {
            var path = Path.GetFullPath(command, workingDirectory);
            if (InstalledPrograms.CanExecute(path)) return path;
            if (File.Exists(path)) throw new StartError(StartError.NotUsable, $"'{command}' {NotExecutable}");
            if (Directory.Exists(path)) throw new StartError(StartError.NotUsable, $"'{command}' is a directory, not a program");
            throw new StartError(StartError.NotFound, $"'{command}' does not exist on this node");
        }
        return searchPath.Split(':').Select(directory => Path.GetFullPath(Path.Combine(directory, command), workingDirectory))
            .FirstOrDefault(InstalledPrograms.CanExecute)
            ?? throw new StartError(StartError.NotFound, $"'{command}' was not found on this node in PATH ({searchPath})");
    }

    /// <summary>Empty unless the file is a script.</summary>
    static string InterpreterOf(string path)
    {
        try
        {
            if (new FileInfo(path).Length == 0) return ""; // Opening a named pipe would block.
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            Span<byte> start = stackalloc byte[MaxFirstLine];
            start = start[..RandomAccess.Read(file, start, 0)];
            return start.StartsWith("#!"u8) ? Encoding.UTF8.GetString(start[2..]).TrimStart(' ', '\t').Split(' ', '\t', '\n', '\0')[0] : "";
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return ""; // A program may be executable without being readable.
        }
    }
}
