namespace Edge.Contracts;

/// <summary>The response body of every failed request.</summary>
public sealed record ErrorBody(ErrorInfo Error);

/// <param name="Code">A machine-readable code, such as VALIDATION_FAILED or NOT_FOUND.</param>
/// <param name="Message">A human-readable description of what is wrong and what to do.</param>
/// <param name="Retryable">Whether the same request may succeed later.</param>
/// <param name="Details">Details by field name.</param>
public sealed record ErrorInfo(string Code, string Message, bool Retryable = false, IReadOnlyDictionary<string, string>? Details = null);
