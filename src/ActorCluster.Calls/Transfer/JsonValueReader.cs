using System.Text;
using System.Text.Json;

namespace ActorCluster.Calls.Transfer;

/// <summary>Splits UTF-8 text into JSON objects, which may be on one line each, indented, or the elements of an array.</summary>
/// <param name="source">The text.</param>
/// <param name="copy">Receives all bytes that are read, or null.</param>
sealed class JsonValueReader(Stream source, Stream? copy = null)
{
    byte[] _buffer = new byte[64 * 1024];
    int _start, _end;
    long _nextLine = 1;
    byte _previous;
    bool _hasEnded, _isInArray, _skipsLine;
    Exception? _damage;

    /// <summary>Gets the kind of the objects.</summary>
    public JsonLineFormat Format { get; init; } = JsonLineFormat.Grains;

    /// <summary>Gets the line on which the last object, or the last error, began.</summary>
    public long Line { get; private set; }

    /// <summary>Gets the number of bytes up to the end of the last object.</summary>
    public long Offset { get; private set; }

    /// <summary>Gets the bytes of an object in which the input ended.</summary>
    public ReadOnlyMemory<byte> Unfinished { get; private set; }

    ReadOnlySpan<byte> Unread => _buffer.AsSpan(_start, _end - _start);

    /// <summary>Returns the next object, which is valid until the next call, or no bytes at the end.</summary>
    /// <exception cref="FormatException">The text is malformed, and nothing more can be read without <see cref="SkipLine"/>.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(CancellationToken ct)
    {
        while (true)
        {
            SkipSeparators();
            if (Measure() is > 0 and var length)
            {
                Advance(length);
                return _buffer.AsMemory(_start - length, length);
            }

            if (!_hasEnded) await FillAsync(ct).ConfigureAwait(false);
            else if (Unread.IsEmpty && !_isInArray) return default;
            else
            {
                Unfinished = _buffer.AsMemory(_start, _end - _start);
                throw new FormatException("the input ends inside a JSON value; it may have been truncated");
            }
        }
    }

    /// <summary>Makes the next read continue after the line on which an error began.</summary>
    public void SkipLine() => (_skipsLine, _isInArray) = (true, false);

    void SkipSeparators()
    {
        if (_skipsLine)
        {
            var end = Unread.IndexOfAny("\r\n"u8);
            _skipsLine = end < 0;
            Advance(_skipsLine ? Unread.Length : end);
        }

        while (Unread is [var next, ..])
        {
            // Concatenated files have a byte order mark on any line.
            var isMark = Unread.StartsWith(Encoding.UTF8.Preamble);
            if (next == (_isInArray ? ']' : '[')) _isInArray = !_isInArray;
            else if (!isMark && !" \t\r\n,"u8.Contains(next)) break;
            Advance(isMark ? Encoding.UTF8.Preamble.Length : 1);
        }

        Line = _nextLine;
    }

    /// <summary>Returns the length of the next object, or 0 if the buffer does not hold all of it.</summary>
    int Measure()
    {
        if (Encoding.UTF8.Preamble.StartsWith(Unread)) return 0;
        if (Unread[0] != '{') throw new FormatException($"expected a JSON object, such as {Format.Example}");
        var json = new Utf8JsonReader(Unread, isFinalBlock: false, new JsonReaderState(new() { MaxDepth = JsonLineText.LineOptions.MaxDepth }));
        try
        {
            return json.Read() && json.TrySkip() ? (int)json.BytesConsumed : 0;
        }
        catch (JsonException e)
        {
            var position = e.LineNumber > 0 ? $", detected on line {Line + e.LineNumber}" : "";
            throw new FormatException($"invalid JSON{position}: {e.Message.Split(" LineNumber:")[0]}", e);
        }
    }

    void Advance(int count)
    {
        foreach (var next in Unread[..count])
        {
            if (next == '\r' || (next == '\n' && _previous != '\r')) _nextLine++;
            _previous = next;
        }

        _start += count;
        Offset += count;
    }

    /// <summary>Fills the whole buffer, so that a long object is parsed only once for each doubling of the buffer.</summary>
    async ValueTask FillAsync(CancellationToken ct)
    {
        if (_damage is not null)
        {
            (_start, _hasEnded) = (_end, true);
            var advice = _damage is DecoderFallbackException ? "; save it as UTF-8" : "";
            throw new FormatException($"the input cannot be decoded on this line or soon after it{advice}: {_damage.Message}", _damage);
        }

        Unread.CopyTo(_buffer);
        (_start, _end) = (0, _end - _start);
        if (_end >= Format.MaxBytes) throw new FormatException($"the line is longer than {Format.MaxBytes} bytes; {Format.SizeAdvice}");
        if (_end == _buffer.Length) Array.Resize(ref _buffer, 2 * _end);
        try
        {
            while (_end < _buffer.Length && !_hasEnded)
            {
                var count = await source.ReadAsync(_buffer.AsMemory(_end), ct).ConfigureAwait(false);
                if (copy is not null) await copy.WriteAsync(_buffer.AsMemory(_end, count), ct).ConfigureAwait(false);
                (_end, _hasEnded) = (_end + count, count == 0);
            }
        }
        catch (Exception e) when (e is InvalidDataException or DecoderFallbackException)
        {
            _damage = e; // The objects before it are returned first.
        }
    }
}
