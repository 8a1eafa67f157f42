using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Gossip.Runtimes.Docker;

/// <summary>
/// Asks containerd where it keeps images, which Docker's API does not say. It is one gRPC call, the one behind <c>ctr plugins ls -d</c>:
/// see api/services/introspection/v1/introspection.proto in containerd.
/// </summary>
static class Containerd
{
    const string Plugins = "http://containerd/containerd.services.introspection.v1.Introspection/Plugins";
    const int FrameHeaderBytes = 5; // one for compression, four for the length
    const int PluginsField = 1, TypeField = 1, IdField = 2, ExportsField = 5, KeyField = 1, ValueField = 2;

    /// <summary>The directories of its downloaded and its unpacked layers. Empty if it cannot be asked, as by anyone but root.</summary>
    public static async Task<string[]> FindDirectoriesAsync(string socket, string snapshotter, CancellationToken cancel)
    {
        using var http = new HttpClient(new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = (_, token) => ConnectAsync(socket, token),
        });
        using var request = new HttpRequestMessage(HttpMethod.Post, Plugins)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(new byte[FrameHeaderBytes]) { Headers = { ContentType = new("application/grpc") } },
        };
        try
        {
            using var response = await http.SendAsync(request, cancel).ConfigureAwait(false);
            var frame = await response.Content.ReadAsByteArrayAsync(cancel).ConfigureAwait(false);
            return frame.Length < FrameHeaderBytes ? [] : [.. RootsIn(frame[FrameHeaderBytes..], snapshotter)];
        }
        catch (Exception failed) when (failed is HttpRequestException or IOException or FormatException)
        {
            return [];
        }
    }

    static IEnumerable<string> RootsIn(byte[] response, string snapshotter) => Fields(response, PluginsField)
        .Where(plugin => Text(plugin, TypeField) switch
        {
            "io.containerd.content.v1" => true,
            "io.containerd.snapshotter.v1" => Text(plugin, IdField) == snapshotter,
            _ => false,
        })
        .SelectMany(plugin => Fields(plugin, ExportsField))
        .Where(export => Text(export, KeyField) == "root")
        .Select(export => Text(export, ValueField));

    static string Text(byte[] message, int field) => Fields(message, field) is [var value] ? Encoding.UTF8.GetString(value) : "";

    /// <summary>The values of one field of a protobuf message. These messages have only fields with a length, and numbers.</summary>
    static List<byte[]> Fields(byte[] message, int field)
    {
        const int HasLength = 2;
        List<byte[]> values = [];
        using var reader = new BinaryReader(new MemoryStream(message));
        while (reader.BaseStream.Position < message.Length)
        {
            var tag = reader.Read7BitEncodedInt();
            var number = reader.Read7BitEncodedInt64();
            if ((tag & 7) != HasLength) continue;
            var value = reader.ReadBytes((int)Math.Clamp(number, 0, message.Length));
            if (tag >> 3 == field) values.Add(value);
        }
        return values;
    }

    static async ValueTask<Stream> ConnectAsync(string path, CancellationToken cancel)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancel).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
