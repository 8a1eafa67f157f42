using System.Runtime.InteropServices;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.Cli;

/// <summary>
/// On Linux, .NET parses all of the system's CA certificates for the first TLS connection, and again every five minutes, even if only
/// the cluster's authority is trusted. That costs more processor time than the rest of a node's start.
/// </summary>
static partial class SystemTrust
{
    static readonly string[] Variables = ["SSL_CERT_FILE", "SSL_CERT_DIR"];

    /// <summary>From now on this process trusts no public CA. Call it before anything uses TLS, or it has no effect.</summary>
    public static void Disable()
    {
        if (!OperatingSystem.IsLinux()) return;
        // .NET reads the C library's variables once, when it first opens the store. Child processes get the original values.
        var before = Array.ConvertAll(Variables, Environment.GetEnvironmentVariable);
        foreach (var name in Variables) _ = SetVariable(name, "/dev/null", overwrite: 1);
        using (var store = new X509Store(StoreName.Root, StoreLocation.LocalMachine, OpenFlags.ReadOnly)) _ = store.Certificates;
        foreach (var (name, value) in Variables.Zip(before))
            _ = value is null ? UnsetVariable(name) : SetVariable(name, value, overwrite: 1);
    }

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetVariable(string name, string value, int overwrite);

    [LibraryImport("libc", EntryPoint = "unsetenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int UnsetVariable(string name);
}
