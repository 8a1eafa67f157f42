using System.Buffers;
using System.Globalization;
using System.Text.Json;
using System.Threading.Channels;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Security.Access;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Security;

/// <summary>
/// Who asked for what, and how it ended: a line of JSON each, without bodies, so that no Secret is in it. A full file takes the
/// place of the one before it. When the disk is slower than the requests, lines are left out, and the next one says how many. Thread-safe.
/// </summary>
sealed class AuditLog : IAsyncDisposable
{
    const long FileMax = 64 << 20;
    const int Waiting = 4096;

    readonly string path;
    readonly long most;
    readonly Channel<byte[]> lines = Channel.CreateBounded<byte[]>(Waiting);
    readonly Task writing;
    FileStream file;
    int left;

    /// <param name="path">The file; the one before it is kept beside it as <c>.1</c>.</param>
    /// <param name="most">Bytes of a file.</param>
    /// <exception cref="IOException">It cannot be written.</exception>
    public AuditLog(string path, long most = FileMax)
    {
        (this.path, this.most) = (path, most);
        file = Open(path);
        writing = Task.Run(WriteAsync);
    }

    /// <summary>Notes a request, once it has ended.</summary>
    public void Follow(HttpContext context, Caller caller)
    {
        var at = DateTimeOffset.UtcNow;
        context.Response.OnCompleted(() =>
        {
            if (lines.Writer.TryWrite(LineOf(context, caller, at, Interlocked.Exchange(ref left, 0)))) return Task.CompletedTask;
            Interlocked.Increment(ref left);
            return Task.CompletedTask;
        });
    }

    public async ValueTask DisposeAsync()
    {
        lines.Writer.Complete();
        await writing;
        await file.DisposeAsync();
    }

    static byte[] LineOf(HttpContext context, Caller caller, DateTimeOffset at, int left)
    {
        var asked = AccessRequest.Of(context.Request);
        var buffer = new ArrayBufferWriter<byte>(256);
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteString("at", at.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture));
            json.WriteString("user", caller.Name);
            json.WriteString("verb", asked.Verb);
            if (!asked.Path.IsEmpty) json.WriteString("path", asked.Path);
            else json.WriteString("resource", asked.Subresource.IsEmpty ? asked.Resource : $"{asked.Resource}/{asked.Subresource}");
            if (!asked.Group.IsEmpty) json.WriteString("group", asked.Group);
            if (!asked.Namespace.IsEmpty) json.WriteString("namespace", asked.Namespace);
            if (!asked.Name.IsEmpty) json.WriteString("name", asked.Name);
            json.WriteNumber("code", context.Response.StatusCode);
            json.WriteString("from", context.Connection.RemoteIpAddress?.ToString());
            if (context.Features.Get<ApiAnswer>() is { } answer) json.WriteString("podSecurity", answer.Note);
            context.Features.Get<Webhooks.Requester>()?.WriteAnnotations(json);
            if (left > 0) json.WriteNumber("leftOutBefore", left);
            json.WriteEndObject();
        }
        return [.. buffer.WrittenSpan, (byte)'\n'];
    }

    async Task WriteAsync()
    {
        await foreach (var line in lines.Reader.ReadAllAsync())
            try
            {
                if (file.Length > 0 && file.Length + line.Length > most) Rotate();
                await file.WriteAsync(line);
            }
            catch (IOException)
            {
                Interlocked.Increment(ref left); // the disk is full: the next line that is written says so
            }
    }

    void Rotate()
    {
        file.Dispose();
        File.Move(path, $"{path}.1", overwrite: true);
        file = Open(path);
    }

    static FileStream Open(string path) => OwnerOnly.Open(path, FileMode.Append, FileAccess.Write, FileShare.Read);
}
