using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace EdgeControlPlane;

/// <summary>Adjusts the JSON contracts of requests so that a missing, misspelled or inexact field never becomes a default value.</summary>
public static class RequestJson
{
    /// <summary>
    /// The requests in which a misspelled optional field would change the meaning. Reports of nodes and devices may have unknown fields, so that a
    /// newer agent works with an older control plane.
    /// </summary>
    static readonly Type[] Closed =
        [typeof(RegisterNode), typeof(FunctionQuota), typeof(Route), typeof(Schema), typeof(NewApiKey), typeof(NewCommand)];

    /// <summary>The requests with mandatory numbers, flags or enums, whose absence <see cref="Rules"/> could not distinguish from zero.</summary>
    static readonly Type[] WithMandatoryValues = [typeof(FunctionState), typeof(PresentState), typeof(PresentFunction), typeof(SyncResult)];

    public static void Apply(JsonTypeInfo type)
    {
        if (Closed.Contains(type.Type)) type.UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow;
        foreach (var property in type.Properties)
        {
            // Rules reports the other missing fields, together with all other problems of the request.
            property.IsRequired = WithMandatoryValues.Contains(type.Type) && property.PropertyType.IsValueType;
            if (ConverterOf(type.Type, property.PropertyType) is { } converter) property.CustomConverter = converter;
        }
    }

    static JsonConverter? ConverterOf(Type owner, Type value) =>
        owner == typeof(TelemetryRecord) && value == typeof(double?) ? new OrNull<double>(new ExactNumber())
        : owner == typeof(TelemetryRecord) && value == typeof(DateTimeOffset) ? new UtcByDefault()
        : owner == typeof(CommandAck) && value == typeof(DateTimeOffset?) ? new OrNull<DateTimeOffset>(new UtcByDefault())
        : owner == typeof(NewApiKey) && value == typeof(ApiRole) ? new SingleName<ApiRole>()
        : owner == typeof(FunctionState) && value == typeof(FunctionStanding) ? new SingleName<FunctionStanding>()
        : null;
}
