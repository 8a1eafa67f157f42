using System.Net;
using System.Net.Sockets;

namespace Gossip.Node.Transport;

/// <summary>
/// Finds a port that is free for both TCP and UDP. The system chooses the first, and the others are random: Windows hands ports out in
/// sequence, and Hyper-V reserves them in blocks of 100, so the system's next choices would fail too.
/// </summary>
static class AnyPort
{
    const int FirstDynamicPort = 49_152; // RFC 6335
    const int MaxTries = 100;

    /// <param name="bind">Binds a port, or the system's choice for 0.</param>
    public static T Bind<T>(Func<int, T> bind)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                return bind(tries == 1 ? 0 : Random.Shared.Next(FirstDynamicPort, IPEndPoint.MaxPort + 1));
            }
            catch (SocketException error) when (tries < MaxTries && IsTaken(error))
            {
                // Try another.
            }
        }
    }

    /// <summary>Windows reports a reserved port as access denied.</summary>
    public static bool IsTaken(SocketException error) =>
        error.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied;
}
