using System.Security.Cryptography;
using System.Text;

namespace EdgeControlPlane;

/// <summary>
/// Supports safe retries. A client that retries after a lost response sends the same <c>Idempotency-Key</c>, so the request takes effect once and
/// creates at most one resource.
/// </summary>
public static class IdempotencyExtensions
{
    const string Header = "Idempotency-Key";
    const int Longest = 255;

    /// <summary>For operations that are not naturally idempotent: the same user's retry within 10 minutes gets the first response.</summary>
    /// <exception cref="InvalidRequestException">The idempotency key is invalid.</exception>
    public static IGrainCaller Once(this IGrainCaller grains, HttpRequest request)
    {
        // All users reach the cluster as this one program, so it must keep their keys apart itself.
        var key = KeyOf(request);
        return grains.Once(key.Length == 0 ? "" : HashOf($"{request.HttpContext.User.Identity?.Name}\n{key}"));
    }

    /// <summary>Returns the ID for the resource that a request creates. Retries get the same ID.</summary>
    /// <exception cref="InvalidRequestException">The idempotency key is invalid.</exception>
    public static string NewId(this HttpRequest request)
    {
        var key = KeyOf(request);
        if (key.Length == 0) return Guid.CreateVersion7().ToString("N");
        var name = $"{request.HttpContext.User.Identity?.Name}\n{request.Path}\n{key}"; // per user, so IDs of different users never collide
        return HashOf(name);
    }

    static string HashOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..32];

    static string KeyOf(HttpRequest request)
    {
        var key = request.Headers[Header].ToString();
        var isWrong = key.Length > Longest || key.AsSpan().ContainsAnyExceptInRange(' ', '~');
        new Problems().If(isWrong, Header, $"must have at most {Longest} printable ASCII characters").Throw();
        return key;
    }
}
