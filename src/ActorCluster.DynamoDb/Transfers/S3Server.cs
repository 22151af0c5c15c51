using Amazon.Runtime;

namespace ActorCluster.DynamoDb.Transfers;

/// <summary>An S3 server and its credentials.</summary>
sealed class S3Server
{
    readonly Uri _url;
    readonly AWSCredentials _credentials;
    readonly string _region;

    S3Server(Uri url, AWSCredentials credentials, string region) => (_url, _credentials, _region) = (url, credentials, region);

    /// <summary>
    /// Reads the credentials and region from the standard AWS environment variables: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION.
    /// </summary>
    /// <param name="url">The server's URL.</param>
    /// <param name="problem">The reason why the configuration is invalid, or null.</param>
    public static S3Server? Read(string url, out string? problem)
    {
        problem = null;
        if (!Uri.TryCreate(url, UriKind.Absolute, out var server) || (server.Scheme != Uri.UriSchemeHttp && server.Scheme != Uri.UriSchemeHttps))
            problem = "the value is not a URL of this form";
        else if (server.UserInfo.Length > 0)
            problem = "keys in the URL are not supported";
        else if (Variable("AWS_ACCESS_KEY_ID") is not { } id || Variable("AWS_SECRET_ACCESS_KEY") is not { } secret)
            problem = "the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY are not set";
        else
            return new S3Server(server, CredentialsOf(id, secret), Variable("AWS_REGION") ?? Variable("AWS_DEFAULT_REGION") ?? "us-east-1");
        return null;

        static AWSCredentials CredentialsOf(string id, string secret) => Variable("AWS_SESSION_TOKEN") is { } token
            ? new SessionAWSCredentials(id, secret, token)
            : new BasicAWSCredentials(id, secret);

        // A file of variables that was saved on Windows leaves a carriage return after each value.
        static string? Variable(string name) => Environment.GetEnvironmentVariable(name)?.Trim() is { Length: > 0 } value ? value : null;
    }

    internal IBuckets Open() => new S3Buckets(_url, _credentials, _region);
}
