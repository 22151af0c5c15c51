namespace ActorCluster.Grains;

/// <summary>
/// Encodes strings as bytes that sort as the strings do by UTF-16 code unit. The encoding is UTF-8, except that each half of a surrogate pair is
/// encoded separately. It is part of the storage format and must never change.
/// </summary>
static class OrderedText
{
    public static int LengthOf(string text)
    {
        var length = text.Length;
        foreach (var unit in text) length += unit < 0x80 ? 0 : unit < 0x800 ? 1 : 2;
        return length;
    }

    public static void Write(string text, Span<byte> to)
    {
        var at = 0;
        foreach (var unit in text)
        {
            if (unit < 0x80)
            {
                to[at++] = (byte)unit;
                continue;
            }

            if (unit < 0x800) to[at++] = (byte)(0xc0 | (unit >> 6));
            else
            {
                to[at++] = (byte)(0xe0 | (unit >> 12));
                to[at++] = (byte)(0x80 | ((unit >> 6) & 0x3f));
            }

            to[at++] = (byte)(0x80 | (unit & 0x3f));
        }
    }

    /// <summary>Returns whether <see cref="Write"/> can have produced these bytes.</summary>
    public static bool IsValid(ReadOnlySpan<byte> bytes)
    {
        var at = 0;
        while (at < bytes.Length) at += bytes[at] >= 0xe0 ? 3 : bytes[at] >= 0x80 ? 2 : 1;
        if (at != bytes.Length) return false;
        var text = Read(bytes);
        var written = new byte[LengthOf(text)];
        Write(text, written);
        return bytes.SequenceEqual(written);
    }

    public static string Read(ReadOnlySpan<byte> bytes)
    {
        Span<char> units = bytes.Length <= 512 ? stackalloc char[bytes.Length] : new char[bytes.Length];
        var count = 0;
        for (var at = 0; at < bytes.Length;)
        {
            int unit = bytes[at++];
            if (unit >= 0xe0) unit = ((unit & 0x0f) << 12) | ((bytes[at++] & 0x3f) << 6) | (bytes[at++] & 0x3f);
            else if (unit >= 0x80) unit = ((unit & 0x1f) << 6) | (bytes[at++] & 0x3f);
            units[count++] = (char)unit;
        }

        return new string(units[..count]);
    }
}
