using ActorCluster.Protocol;

namespace ActorCluster.Calls.Tests;

public class ApplicationExceptionsTests
{
    [GrainException]
    sealed class OptedInException(int count) : Exception
    {
        public int Count => count;
    }

    [GrainException]
    class DeclinedException(int code) : Exception
    {
        public int VendorCode => code;
    }

    static class Billing
    {
        public sealed class DeclinedException(int code, int vendorCode) : ApplicationExceptionsTests.DeclinedException(vendorCode)
        {
            public int Code => code;
        }
    }

    sealed class FailedException() : RequestFailedException("failed")
    {
        public override OutcomeKind Outcome => OutcomeKind.NotExecuted;

        public override ErrorCode Error => ErrorCode.GrainFailed;
    }

    readonly FailedException _failed = new();

    Exception ToThrow(string type, string fields) => ApplicationExceptions.ToThrow(
        _failed, new Failure { Code = ErrorCode.GrainFailed, Exception = new ExceptionDetail { Type = type, Fields = fields } });

    [Theory]
    [InlineData("System.IO.IOException")]
    [InlineData("System.Collections.Generic.List`1[[Some.Type, Some.Assembly]]")]
    [InlineData("No.Such.Exception")]
    [InlineData("")]
    public void A_response_cannot_make_the_caller_build_a_type_that_is_not_opted_in(string type) => Assert.Same(_failed, ToThrow(type, "{}"));

    [Fact]
    public void A_class_and_a_base_class_with_the_same_name_keep_their_own_fields()
    {
        var fields = ApplicationExceptions.WriteFields(new Billing.DeclinedException(code: 1, vendorCode: 2));

        var rebuilt = Assert.IsType<Billing.DeclinedException>(ToThrow(typeof(Billing.DeclinedException).ToString(), fields));

        Assert.Equal((1, 2), (rebuilt.Code, rebuilt.VendorCode));
    }

    [Fact]
    public void Fields_that_do_not_fit_this_version_of_the_type_give_the_plain_failure()
    {
        var (type, fields) = (typeof(OptedInException).ToString(), ApplicationExceptions.WriteFields(new OptedInException(7)));
        Assert.Equal(7, Assert.IsType<OptedInException>(ToThrow(type, fields)).Count);
        Assert.Same(_failed, ToThrow(type, fields.Replace("7", "[]", StringComparison.Ordinal)));
        Assert.Same(_failed, ToThrow(type, "not JSON"));
    }
}
