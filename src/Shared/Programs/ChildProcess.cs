using System.ComponentModel;
using System.Diagnostics;

namespace Gossip;

/// <summary>
/// A process whose pipes are closed with it. <see cref="Process.Dispose(bool)"/> leaves a redirected stream open once it was used, and
/// its descriptor then stays until a garbage collection.
/// </summary>
sealed class ChildProcess : Process
{
    const int NoSuchFile = 2;

    Stream? input, output, error;

    /// <exception cref="Win32Exception">It cannot be started.</exception>
    public static new ChildProcess Start(ProcessStartInfo start)
    {
        // .NET would look in the current directory before the PATH. On Windows it also knows the extensions of programs.
        if (!OperatingSystem.IsWindows() && !start.FileName.Contains('/'))
            start.FileName = InstalledPrograms.Find(start.FileName)
                ?? throw new Win32Exception(NoSuchFile, $"{start.FileName} is not installed, or not on the PATH");
        var process = new ChildProcess { StartInfo = start };
        try
        {
            process.Start();
            if (start.RedirectStandardInput) process.input = process.StandardInput.BaseStream;
            if (start.RedirectStandardOutput) process.output = process.StandardOutput.BaseStream;
            if (start.RedirectStandardError) process.error = process.StandardError.BaseStream;
            return process;
        }
        catch
        {
            process.Dispose();
            throw;
        }
    }

    /// <summary>Unlike closing <see cref="Process.StandardInput"/>, this does not throw if the process has ended.</summary>
    public void CloseInput() => input?.Dispose();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            input?.Dispose();
            output?.Dispose();
            error?.Dispose();
        }
        base.Dispose(disposing);
    }
}
