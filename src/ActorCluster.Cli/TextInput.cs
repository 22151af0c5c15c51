using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Tables.Calls;

namespace ActorCluster.Cli;

/// <summary>Reads the text of a command that has no <c>--encoding</c>. It must be UTF-8, or begin with a byte order mark.</summary>
static class TextInput
{
    /// <summary>Returns the argument itself, or standard input if the argument is -.</summary>
    /// <inheritdoc cref="ReadFileAsync" path="/exception"/>
    public static async Task<string> ReadArgumentAsync(ActorCtl ctl, string argument, CancellationToken ct) =>
        argument == "-" ? await ReadFileAsync(ctl, argument, ct) : argument;

    /// <summary>Returns the content of a file, or standard input if the path is -.</summary>
    /// <exception cref="FormatException">The text is longer than a value may be.</exception>
    /// <exception cref="DecoderFallbackException">The text has invalid bytes.</exception>
    public static async Task<string> ReadFileAsync(ActorCtl ctl, string path, CancellationToken ct)
    {
        if (path != "-" && Directory.Exists(path)) throw new IOException($"'{path}' is a directory; specify a file.");
        await using var file = path == "-" ? ctl.OpenInput() : File.OpenRead(path);
        var (bytes, _) = await ImportText.PeekAsync(await ImportText.OpenAsync(file, null, ct), Limits.MaxValueBytes + 1, ct);
        return bytes.Length <= Limits.MaxValueBytes
            ? ImportText.Utf8.GetString(bytes)
            : throw new FormatException($"The input is longer than the limit of {Limits.MaxValueBytes} bytes.");
    }
}
