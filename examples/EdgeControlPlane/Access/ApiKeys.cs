using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace EdgeControlPlane;

/// <summary>
/// Keys of people and their programs, <c>edge_{id}_{secret}</c>. One is shown as it is, or signs requests: then it never travels.
/// </summary>
public sealed class ApiKeys(IGrainCaller grains, TimeProvider time)
{
    const string Prefix = "edge_";

    public async Task<MadeApiKey> MakeAsync(string id, string request, NewApiKey wanted)
    {
        var key = $"{Prefix}{id}_{RandomNumberGenerator.GetHexString(64, lowercase: true)}";
        return new MadeApiKey(key, await grains.ApiKey(id).Set(request, HashOf(key), wanted));
    }

    /// <returns>Null: it is none of ours.</returns>
    public async Task<ApiKeyInfo?> ReadAsync(string key)
    {
        if (key.Split('_') is not ["edge", var id, _] || !Rules.IsName(id) || await grains.ApiKey(id).Find() is not { } known) return null;
        return known.Has(hash => Same(hash, HashOf(key))) ? known.Info : null;
    }

    /// <summary>Reads <c>{id}:{seconds since 1970}:{signature}</c>.</summary>
    public async Task<ApiKeyInfo?> ReadSignedAsync(string signed, HttpRequest request)
    {
        if (signed.Split(':') is not [var id, var text, var signature] || !Rules.IsName(id)) return null;
        if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)) return null;
        if (Math.Abs(time.GetUtcNow().ToUnixTimeSeconds() - seconds) > Signatures.MaxAge.TotalSeconds) return null;
        if (await grains.ApiKey(id).Find() is not { } known) return null;
        request.EnableBuffering();
        var body = await SHA256.HashDataAsync(request.Body, request.HttpContext.RequestAborted);
        request.Body.Position = 0;
        return known.Has(hash => Same(signature, Sign(hash, seconds, request.Method, $"{request.Path}{request.QueryString}", body))) ? known.Info : null;
    }

    /// <summary>What a key's owner sends in the place of the key.</summary>
    /// <param name="keyHash">SHA-256 of the key, in hexadecimal digits.</param>
    /// <param name="seconds">Now, since 1970.</param>
    /// <param name="method">Of the request.</param>
    /// <param name="pathAndQuery">Of the request.</param>
    /// <param name="bodyHash">SHA-256 of its body.</param>
    public static string Sign(string keyHash, long seconds, string method, string pathAndQuery, byte[] bodyHash)
    {
        var text = string.Create(CultureInfo.InvariantCulture, $"{seconds}\n{method}\n{pathAndQuery}\n{Convert.ToHexStringLower(bodyHash)}");
        return Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(keyHash), Encoding.UTF8.GetBytes(text)));
    }

    public static string HashOf(string key) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)));

    static bool Same(string one, string other) => CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(one), Encoding.UTF8.GetBytes(other));
}
