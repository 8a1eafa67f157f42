using System.Text;
using Gossip.Core.Ports;

namespace Gossip.Runtimes.Docker;

/// <summary>
/// Remembers which credentials a registry has accepted for each image that this node pulled, as Kubernetes' KEP-2535 does. Each image has
/// a file, with one hash of a credential on each line. Thread-safe.
/// </summary>
sealed class PrivateImages(string root)
{
    const string Public = "public";

    readonly Lock gate = new();

    public bool IsRecorded(string id) => File.Exists(PathOf(id));

    /// <summary>Whether the image was served without a credential, or for one of these.</summary>
    public bool Admits(string id, IEnumerable<RegistryCredential> credentials) =>
        Read(id).Intersect(credentials.Select(credential => credential.Fingerprint()).Append(Public)).Any();

    /// <param name="accepted">Null stands for a pull without a credential. A pushed image has none: only its own name leads to it.</param>
    public void Add(string id, RegistryCredential?[] accepted)
    {
        lock (gate)
        {
            var lines = Read(id).Union(accepted.Select(credential => credential?.Fingerprint() ?? Public));
            OwnerOnly.Write(PathOf(id) + ".new", Encoding.ASCII.GetBytes(string.Join('\n', lines)));
            File.Move(PathOf(id) + ".new", PathOf(id), overwrite: true);
        }
    }

    public void Remove(string id)
    {
        lock (gate)
            if (IsRecorded(id)) File.Delete(PathOf(id));
    }

    string[] Read(string id)
    {
        lock (gate) return IsRecorded(id) ? File.ReadAllLines(PathOf(id)) : [];
    }

    /// <summary>Not in a directory of their own, which a starting runtime would take for a pod's.</summary>
    string PathOf(string id) => Path.Combine(root, $"image-access-{Uri.EscapeDataString(id)}");
}
