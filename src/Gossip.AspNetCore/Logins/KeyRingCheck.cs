using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Gossip.Node.Links;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.AspNetCore;

/// <summary>
/// Warns if the app's key store is not shared by its hosts, since users would otherwise just seem to be signed out. Many apps never use
/// their store, so the check waits for a request with a cookie or token from it. <see cref="ClusterProtector"/> needs no check.
/// </summary>
sealed partial class KeyRingCheck(GossipNode node, IServiceProvider services)
{
    /// <summary>How every payload from a key store begins in base64url.</summary>
    const string Magic = "CfDJ8";

    readonly ILogger logger = node.App.LoggerOf("Gossip.AspNetCore");
    readonly IDataProtector? protector = services.GetService<IDataProtectionProvider>()?.CreateProtector("Gossip.KeyRingCheck");
    readonly ConditionalWeakTable<CallLink, object?> probed = [];
    int hasWarned;

    /// <summary>Something for the other host to read, once for each link. Otherwise null.</summary>
    public byte[]? ProbeFor(OriginalRequest request, CallLink link)
    {
        if (protector is null || probed.TryGetValue(link, out _) || !Array.Exists(request.Headers, IsProtected)) return null;
        probed.AddOrUpdate(link, null);
        try
        {
            return protector.Protect([0]);
        }
        catch (CryptographicException)
        {
            return null; // Data Protection logs why.
        }
    }

    public void Check(byte[] probe)
    {
        try
        {
            protector?.Unprotect(probe);
        }
        catch (CryptographicException)
        {
            if (Interlocked.Exchange(ref hasWarned, 1) == 0) LogNotShared();
        }
    }

    static bool IsProtected(Header header) => header.Value.ToString().Contains(Magic, StringComparison.Ordinal);

    [LoggerMessage(309, LogLevel.Warning, "this host lacks the Data Protection keys of a host that forwards requests to it, so it cannot "
        + "read that host's login cookies and tokens. Give all hosts one key store, and the same SetApplicationName")]
    partial void LogNotShared();
}
