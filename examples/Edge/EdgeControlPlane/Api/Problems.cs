namespace EdgeControlPlane;

/// <summary>The exception for a request that fails validation. The response lists each invalid field with its problem.</summary>
public sealed class InvalidRequestException(IReadOnlyDictionary<string, string> fields)
    : Exception(string.Join("; ", fields.Select(f => $"{f.Key} {f.Value}")))
{
    public InvalidRequestException(string field, string problem)
        : this(new Dictionary<string, string> { [field] = problem })
    {
    }

    public IReadOnlyDictionary<string, string> Fields => fields;
}

/// <summary>The exception for a resource that does not exist.</summary>
public sealed class NotFoundException(string what) : Exception($"there is no {what}");

/// <summary>The exception for a credential that is no longer valid, such as a token that has been replaced.</summary>
public sealed class UnauthenticatedException : Exception;

/// <summary>The exception for an operation that the caller's key does not permit.</summary>
public sealed class ForbiddenException(string why) : Exception(why);

/// <summary>Collects a request's validation errors: <c>new Problems().Range("priority", route.Priority, 0, 1000).Throw()</c>.</summary>
public sealed class Problems
{
    readonly Dictionary<string, string> _fields = [];

    /// <summary>The errors by field name. Empty if the request is valid.</summary>
    public IReadOnlyDictionary<string, string> Fields => _fields;

    /// <summary>Records a problem if the condition is true. Only the first problem of each field is kept.</summary>
    public Problems If(bool isWrong, string field, string problem)
    {
        if (isWrong) _fields.TryAdd(field, problem);
        return this;
    }

    public Problems Text(string field, string? text, int longest) =>
        If(string.IsNullOrWhiteSpace(text), field, "is missing")
            .If(text?.Length > longest, field, $"has {text?.Length} characters; {longest} are allowed");

    public Problems Range(string field, long value, long lowest, long highest) =>
        If(value < lowest || value > highest, field, $"is {value}; {lowest} to {highest} are allowed");

    public Problems Selector(string field, string? selector)
    {
        try
        {
            PopSelector.Parse(selector);
            return this;
        }
        catch (FormatException e)
        {
            return If(true, field, e.Message);
        }
    }

    /// <exception cref="InvalidRequestException">At least one problem was recorded.</exception>
    public void Throw()
    {
        if (_fields.Count > 0) throw new InvalidRequestException(_fields);
    }
}
