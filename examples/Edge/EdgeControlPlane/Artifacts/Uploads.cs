namespace EdgeControlPlane;

/// <summary>Reads an uploaded file: the first file of a form, or else the raw body.</summary>
public static class Uploads
{
    /// <exception cref="InvalidRequestException">The file is missing or too large.</exception>
    public static async Task<byte[]> ReadAsync(HttpRequest request, int most, CancellationToken ct)
    {
        await using var file = request.ContentType?.StartsWith("multipart/", StringComparison.OrdinalIgnoreCase) == true
            ? await FileOfFormAsync(request, ct)
            : request.Body;
        using var all = new MemoryStream();
        var buffer = new byte[64 << 10];
        for (int read; (read = await file.ReadAsync(buffer, ct)) > 0; all.Write(buffer, 0, read))
            if (all.Length + read > most) throw new InvalidRequestException("file", $"has more than {most >> 20} MiB");
        return all.Length > 0 ? all.ToArray() : throw new InvalidRequestException("file", "is empty");
    }

    static async Task<Stream> FileOfFormAsync(HttpRequest request, CancellationToken ct)
    {
        try
        {
            var file = request.HasFormContentType ? (await request.ReadFormAsync(ct)).Files.FirstOrDefault() : null;
            return file?.OpenReadStream() ?? throw new InvalidRequestException("file", "is missing in the form");
        }
        catch (Exception e) when (e is InvalidDataException or IOException)
        {
            throw new InvalidRequestException("file", $"is in a form that cannot be read: {e.Message}");
        }
    }
}
