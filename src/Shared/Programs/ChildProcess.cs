using System.Diagnostics;

namespace Gossip;

/// <summary>
/// A process whose pipes are closed with it. <see cref="Process.Dispose(bool)"/> leaves a redirected stream open once it was used, and
/// its descriptor then stays until a garbage collection.
/// </summary>
sealed class ChildProcess : Process
{
    Stream? input, output, error;

    /// <exception cref="System.ComponentModel.Win32Exception">It cannot be started.</exception>
    public static new ChildProcess Start(ProcessStartInfo start)
    {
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
