// The code of Beast; see asio_impl.cpp.
//
// Beast's assertions are off, as in any release build, because input can make one fail. In Boost 1.81, the
// HTTP parser asserts that the last chunk of a body has arrived whole when it looks at it a second time.
#define BOOST_DISABLE_ASSERTS
#include <boost/beast/src.hpp>
