using System.Buffers;
using System.IO.Compression;
using System.IO.Pipelines;
using System.Text;

namespace ActorCluster.Tables.Calls;

/// <summary>
/// Converts a user's file into a stream of UTF-8 without a byte order mark. The result is the file itself, or a stream that supports only
/// asynchronous reads and does not close the file. A read throws <see cref="InvalidDataException"/> for damaged gzip data and
/// <see cref="DecoderFallbackException"/> for invalid text. UTF-8 passes unchecked, so that its parser can name the line of an invalid byte.
/// </summary>
static class ImportText
{
    const int SignatureBytes = 4;

    /// <summary>The encoding of the returned streams. It throws for invalid bytes.</summary>
    internal static readonly Encoding Utf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    /// <summary>The encodings that a mark names. Those that <see cref="StreamReader"/> chooses by a mark replace invalid bytes silently.</summary>
    static readonly Encoding[] Marked =
    [
        Utf8,
        new UTF32Encoding(bigEndian: false, byteOrderMark: true, throwOnInvalidCharacters: true), // Its mark begins with that of UTF-16.
        new UTF32Encoding(bigEndian: true, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UnicodeEncoding(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true),
        new UnicodeEncoding(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true),
    ];

    /// <summary>Decompresses the file if it begins with the gzip signature, and then decodes it.</summary>
    /// <inheritdoc cref="DecodeAsync"/>
    public static async Task<Stream> OpenAsync(Stream file, Encoding? encoding, CancellationToken ct)
    {
        var (signature, whole) = await PeekAsync(file, SignatureBytes, ct);
        return await DecodeAsync(signature is [0x1f, 0x8b, ..] ? Decompress(whole) : whole, encoding, ct);
    }

    /// <summary>Decompresses one or more concatenated gzip members. Unlike <see cref="GZipStream"/>, it detects a truncated file.</summary>
    public static Stream Decompress(Stream gzip) => new CheckedGzipStream(gzip);

    /// <summary>Converts a file to UTF-8 from the encoding that its byte order mark or the caller names.</summary>
    /// <param name="file">The file to read.</param>
    /// <param name="encoding">The encoding of a file without a byte order mark, or null for UTF-8.</param>
    /// <param name="ct">Cancels the read.</param>
    /// <exception cref="InvalidDataException">The file is an archive or a workbook, or it is damaged.</exception>
    /// <exception cref="DecoderFallbackException">The file does not begin with text.</exception>
    public static async Task<Stream> DecodeAsync(Stream file, Encoding? encoding, CancellationToken ct)
    {
        var (signature, whole) = await PeekAsync(file, SignatureBytes, ct);
        if (signature is [0x50, 0x4b, 0x03, 0x04] or [0xd0, 0xcf, 0x11, 0xe0])
            throw new InvalidDataException("the file is a ZIP archive or a workbook; extract it, or save the sheet as CSV");
        if (signature is [0x28, 0xb5, 0x2f, 0xfd]) throw new InvalidDataException("the file is compressed with Zstandard; decompress it first");

        if (Array.Find(Marked, each => signature.AsSpan().StartsWith(each.Preamble)) is { } marked)
        {
            encoding = marked;
            await whole.ReadExactlyAsync(new byte[marked.Preamble.Length], ct);
        }

        if (encoding is not (null or UTF8Encoding)) return Encoding.CreateTranscodingStream(whole, encoding, Encoding.UTF8);
        // A decoder accepts zero bytes, and a parser would blame the syntax for them.
        return signature.AsSpan().Contains((byte)0) ? throw new DecoderFallbackException("The text contains zero bytes.") : whole;
    }

    /// <summary>Returns a reader for a stream of this class.</summary>
    internal static StreamReader ReaderOf(Stream text) => new(text, Utf8, detectEncodingFromByteOrderMarks: false);

    /// <summary>Returns up to <paramref name="count"/> initial bytes of a stream, and a stream that still begins with them.</summary>
    public static async Task<(byte[] Start, Stream Whole)> PeekAsync(Stream source, int count, CancellationToken ct)
    {
        if (source.CanSeek)
        {
            // The stream stays seekable, so an import that reads it twice needs no temporary copy.
            var bytes = new byte[count];
            var length = await source.ReadAtLeastAsync(bytes, count, throwOnEndOfStream: false, ct);
            source.Position -= length;
            return (bytes[..length], source);
        }

        var reader = PipeReader.Create(source, new StreamPipeReaderOptions(leaveOpen: true));
        var buffer = (await reader.ReadAtLeastAsync(count, ct)).Buffer;
        var start = buffer.Slice(0, Math.Min(count, buffer.Length)).ToArray();
        reader.AdvanceTo(buffer.Start);
        return (start, reader.AsStream());
    }
}
