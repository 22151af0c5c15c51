using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace EdgeControlPlane;

/// <summary>
/// Creates and verifies the API keys of users and their programs, <c>edge_{id}_{secret}</c>. A client either sends its key as a bearer token or signs
/// requests with it, in which case the key is never transmitted.
/// </summary>
public sealed class ApiKeys(IGrainCaller grains, TimeProvider time)
{
    const string Prefix = "edge_";

    public async Task<MadeApiKey> MakeAsync(string id, string request, NewApiKey wanted)
    {
        var key = $"{Prefix}{id}_{RandomNumberGenerator.GetHexString(64, lowercase: true)}";
        return new MadeApiKey(key, await grains.ApiKey(id).Set(request, HashOf(key), wanted));
    }

    /// <returns>The key's details, or null if the key is not valid.</returns>
    public async Task<ApiKeyInfo?> ReadAsync(string key)
    {
        if (key.Split('_') is not ["edge", var id, _] || !Rules.IsName(id) || await grains.ApiKey(id).Find() is not { } known) return null;
        return known.Has(hash => Same(hash, HashOf(key))) ? known.Info : null;
    }

    /// <summary>Verifies a signed credential of the form <c>{id}:{Unix seconds}:{signature}</c>.</summary>
    public async Task<ApiKeyInfo?> ReadSignedAsync(string signed, HttpRequest request)
    {
        if (signed.Split(':') is not [var id, var text, var signature] || !Rules.IsName(id)) return null;
        if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)) return null;
        if (Math.Abs(time.GetUtcNow().ToUnixTimeSeconds() - seconds) > Signatures.MaxAge.TotalSeconds) return null;
        if (await grains.ApiKey(id).Find() is not { } known) return null;
        request.EnableBuffering();
        var body = await SHA256.HashDataAsync(request.Body, request.HttpContext.RequestAborted);
        request.Body.Position = 0;
        return known.Has(hash => Same(signature, Sign(hash, seconds, request.Method, $"{request.Path}{request.QueryString}", body)))
            ? known.Info
            : null;
    }

    /// <summary>Computes the signature that a key's owner sends instead of the key.</summary>
    /// <param name="keyHash">The SHA-256 hash of the key, in hexadecimal.</param>
    /// <param name="seconds">The current Unix time in seconds.</param>
    /// <param name="method">The request's method.</param>
    /// <param name="pathAndQuery">The request's path and query.</param>
    /// <param name="bodyHash">The SHA-256 hash of the request body.</param>
    public static string Sign(string keyHash, long seconds, string method, string pathAndQuery, byte[] bodyHash)
    {
        var text = string.Create(CultureInfo.InvariantCulture, $"{seconds}\n{method}\n{pathAndQuery}\n{Convert.ToHexStringLower(bodyHash)}");
        return Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(keyHash), Encoding.UTF8.GetBytes(text)));
    }

    public static string HashOf(string key) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)));

    static bool Same(string one, string other) => CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(one), Encoding.UTF8.GetBytes(other));
}
