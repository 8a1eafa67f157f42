using System.Collections.Immutable;
using Gossip.Core.Pods.Configuration;
using Gossip.Core.Ports;
using Gossip.Images.Registries;

namespace Gossip.Images.Pulling;

/// <summary>One pod's ways into one repository. Like the kubelet, it tries each matching credential, or else none.</summary>
sealed class RegistryLogins
{
    /// <summary>The access of an image that the registry served without a credential.</summary>
    const string Public = "public";

    readonly List<(string Access, Lazy<RemoteRepository> Remote)> logins;
    volatile int accepted;

    public RegistryLogins(RegistryClient client, ImageReference image, ImmutableArray<RegistryCredential> credentials) => logins =
    [
        .. RegistryKeyring.For(image.Name, credentials.IsDefault ? [] : credentials).DefaultIfEmpty()
            .Select(credential => (
                credential?.Fingerprint() ?? Public, new Lazy<RemoteRepository>(() => client.Open(image.Name, credential)))),
    ];

    /// <summary>Stands for the credential that the registry last accepted, without giving it away.</summary>
    public string Access => logins[accepted].Access;

    /// <summary>The first of these that lets this pod use an image without asking the registry; null if none does.</summary>
    public string? FindAccess(IEnumerable<string> granted) =>
        granted.FirstOrDefault(access => access == Public || logins.Exists(login => login.Access == access));

    /// <exception cref="RegistryException">The first credential's error, if none is accepted.</exception>
    public async Task<T> CallAsync<T>(Func<RemoteRepository, Task<T>> call)
    {
        RegistryException? first = null;
        for (int start = accepted, tried = 0; tried < logins.Count; tried++)
            try
            {
                var index = (start + tried) % logins.Count;
                var result = await call(logins[index].Remote.Value).ConfigureAwait(false);
                accepted = index;
                return result;
            }
            catch (RegistryException refused) when (refused.IsDenied || refused.IsNotFound) // some registries hide what they deny
            {
                first ??= refused;
            }
        throw first!;
    }
}
