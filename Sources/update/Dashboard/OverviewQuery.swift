package import Base
package import OmahaServer

extension DashboardView {
    package func overview(_ omaha: OmahaDatabase, _ history: VersionHistory) -> JSON { .null }
}
